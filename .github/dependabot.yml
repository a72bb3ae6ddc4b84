version: 2
updates:
  # The module of the tests requires that of the product, so one pull request changes both.
  - package-ecosystem: gomod
    directories: [/, /test]
    schedule:
      interval: weekly
    groups:
      modules:
        patterns: ["*"]
