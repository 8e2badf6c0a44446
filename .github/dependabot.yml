version: 2
updates:
  - package-ecosystem: gomod
    directory: /
    schedule:
      interval: weekly
    groups:
      modules:
        patterns: ["*"]
    ignore:
      # These are updated together, by hand: see "Pins" in CONTRIBUTING.md.
      - dependency-name: github.com/hashicorp/raft
      - dependency-name: github.com/hashicorp/raft-boltdb/v2
      - dependency-name: github.com/hashicorp/memberlist
      - dependency-name: github.com/hashicorp/go-metrics
      # The design requires v2.
      - dependency-name: github.com/urfave/cli*
        update-types: ["version-update:semver-major"]
  - package-ecosystem: github-actions
    directory: /
    schedule:
      interval: weekly
    groups:
      actions:
        patterns: ["*"]
  - package-ecosystem: docker
    directory: /
    schedule:
      interval: weekly
