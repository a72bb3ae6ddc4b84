package model

// CurrentVersion is the number of this release among the processes of a cluster, and in the journal. Each release adds
// one, so that no job is planned by one release and run by another. The numbers are durable:
//
//	2   0.1.0    13  0.4.0    16  0.7.0    19  0.10.0
//	3   0.2.0    14  0.5.0    17  0.8.0
//	8   0.3.0    15  0.6.0    18  0.9.0
const CurrentVersion = 20 // release 0.11.0
