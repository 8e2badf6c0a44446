// Package token has the text form of tokens: secrets by which people use a cluster, and by which
// machines join it.
//
// A token of a person reads "fs-user-FINGERPRINT-ID-SECRET", one for machines
// "fs-ROLE-FINGERPRINT-ID-SECRET". The fingerprint is that of the cluster's authority: a token is sent
// only to a server which that authority has certified. The cluster keeps hashes (fsm.Token), so neither
// its log nor a snapshot has a token's text.
package token
