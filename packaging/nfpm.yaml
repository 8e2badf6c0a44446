# The Debian and RPM packages. scripts/package builds them.
name: firesteel
arch: ${PACKAGE_ARCH}
version: ${PACKAGE_VERSION}
version_schema: none
section: admin
maintainer: Firesteel developers <firesteel@localhost>
description: |
  Highly available cluster manager for Apache Spark
  It replaces the Master and the Worker of Spark's standalone mode.
license: Apache-2.0
overrides:
  deb:
    depends:
      - systemd | systemd-standalone-sysusers
    recommends:
      - openjdk-17-jre-headless | java17-runtime-headless
  rpm:
    recommends:
      - java-17-openjdk-headless
rpm:
  buildhost: localhost # instead of the hostname, for reproducible builds
  requires:
    # Paths, because distributions have these programs in packages of different names.
    post: [/bin/sh, /usr/bin/awk, /usr/bin/systemd-sysusers, coreutils]
# Each script handles the arguments of both dpkg and rpm.
scripts:
  postinstall: packaging/postinst
  preremove: packaging/prerm
  postremove: packaging/postrm
# The modes of the source do not count: they depend on who has checked it out.
contents:
  - {src: dist/bin/clusterd, dst: /usr/bin/clusterd, file_info: {mode: 0755}}
  - {src: dist/bin/clusterctl, dst: /usr/bin/clusterctl, file_info: {mode: 0755}}
  - {src: dist/bin/completions/clusterctl.bash, dst: /usr/share/bash-completion/completions/clusterctl, file_info: {mode: 0644}}
  - {src: dist/bin/completions/_clusterctl, dst: /usr/share/zsh/vendor-completions/_clusterctl, packager: deb, file_info: {mode: 0644}}
  - {src: dist/bin/completions/_clusterctl, dst: /usr/share/zsh/site-functions/_clusterctl, packager: rpm, file_info: {mode: 0644}}
  - {src: dist/bin/completions/clusterctl.ps1, dst: /usr/share/firesteel/clusterctl.ps1, file_info: {mode: 0644}}
  - {src: dist/bin/clusterctl.1.gz, dst: /usr/share/man/man1/clusterctl.1.gz, file_info: {mode: 0644}}
  - {src: dist/bin/clusterd.8.gz, dst: /usr/share/man/man8/clusterd.8.gz, file_info: {mode: 0644}}
  - {src: packaging/firesteel-master.service, dst: /usr/lib/systemd/system/firesteel-master.service, file_info: {mode: 0644}}
  - {src: packaging/firesteel-worker.service, dst: /usr/lib/systemd/system/firesteel-worker.service, file_info: {mode: 0644}}
  - {src: packaging/reload-worker, dst: /usr/lib/firesteel/reload-worker, file_info: {mode: 0755}}
  - {src: packaging/sysusers.conf, dst: /usr/lib/sysusers.d/firesteel.conf, file_info: {mode: 0644}}
  - {src: packaging/master.conf, dst: /etc/firesteel/master.conf, type: config|noreplace, file_info: {mode: 0600}}
  - {src: packaging/worker.conf, dst: /etc/firesteel/worker.conf, type: config|noreplace, file_info: {mode: 0600}}
  - {src: packaging/spark-defaults.conf, dst: /etc/firesteel/spark-defaults.conf, type: config|noreplace, file_info: {mode: 0644}}
  - {src: packaging/needrestart.conf, dst: /etc/needrestart/conf.d/firesteel.conf, type: config|noreplace, file_info: {mode: 0644}}
  - {src: LICENSE, dst: /usr/share/doc/firesteel/copyright, packager: deb, file_info: {mode: 0644}}
  - {src: LICENSE, dst: /usr/share/licenses/firesteel/LICENSE, type: license, packager: rpm, file_info: {mode: 0644}}
  - {src: dist/bin/THIRD_PARTY_NOTICES, dst: /usr/share/doc/firesteel/THIRD_PARTY_NOTICES, file_info: {mode: 0644}}
  # The manual has the layout of the source, so that its links work.
  - {src: README.md, dst: /usr/share/doc/firesteel/README.md, file_info: {mode: 0644}}
  - {src: CHANGELOG.md, dst: /usr/share/doc/firesteel/CHANGELOG.md, file_info: {mode: 0644}}
  - {src: CONTRIBUTING.md, dst: /usr/share/doc/firesteel/CONTRIBUTING.md, file_info: {mode: 0644}}
  - {src: DESIGN.md, dst: /usr/share/doc/firesteel/DESIGN.md, file_info: {mode: 0644}}
  - {src: SECURITY.md, dst: /usr/share/doc/firesteel/SECURITY.md, file_info: {mode: 0644}}
  - {src: LICENSE, dst: /usr/share/doc/firesteel/LICENSE, file_info: {mode: 0644}}
  - {src: raftnode/DESIGN.md, dst: /usr/share/doc/firesteel/raftnode/DESIGN.md, file_info: {mode: 0644}}
  - {src: membership/DESIGN.md, dst: /usr/share/doc/firesteel/membership/DESIGN.md, file_info: {mode: 0644}}
  - {src: docs/overview.png, dst: /usr/share/doc/firesteel/docs/overview.png, file_info: {mode: 0644}}
  - {src: docs/*.md, dst: /usr/share/doc/firesteel/docs/, file_info: {mode: 0644}}
  - {src: docs/getting-started/*.md, dst: /usr/share/doc/firesteel/docs/getting-started/, file_info: {mode: 0644}}
  - {src: docs/user-guide/*.md, dst: /usr/share/doc/firesteel/docs/user-guide/, file_info: {mode: 0644}}
  - {src: docs/operations/*.md, dst: /usr/share/doc/firesteel/docs/operations/, file_info: {mode: 0644}}
  - {src: docs/reference/*.md, dst: /usr/share/doc/firesteel/docs/reference/, file_info: {mode: 0644}}
  - {src: docs/internals/headline.svg, dst: /usr/share/doc/firesteel/docs/internals/headline.svg, file_info: {mode: 0644}}
  - {src: docs/internals/*.md, dst: /usr/share/doc/firesteel/docs/internals/, file_info: {mode: 0644}}
  # spark-defaults.conf names this path. If that file changed, dpkg would prompt everyone who has edited it.
  - {src: ../docs/reference/settings.md, dst: /usr/share/doc/firesteel/reference/settings.md, type: symlink}
  # The initial-defaults.conf of earlier releases names this one.
  - {src: ../docs/operations/security.md, dst: /usr/share/doc/firesteel/operations/security.md, type: symlink}
  - {src: packaging/monitoring/*.yml, dst: /usr/share/doc/firesteel/monitoring/, file_info: {mode: 0644}}
  - {src: packaging/monitoring/dashboard.json, dst: /usr/share/doc/firesteel/monitoring/dashboard.json, file_info: {mode: 0644}}
  # rpm removes only the directories that a package lists.
  - {dst: /etc/firesteel, type: dir, packager: rpm, file_info: {mode: 0755}}
  - {dst: /etc/needrestart, type: dir, packager: rpm, file_info: {mode: 0755}}
  - {dst: /etc/needrestart/conf.d, type: dir, packager: rpm, file_info: {mode: 0755}}
  - {dst: /usr/lib/firesteel, type: dir, packager: rpm, file_info: {mode: 0755}}
  - {dst: /usr/share/firesteel, type: dir, packager: rpm, file_info: {mode: 0755}}
  - {dst: /usr/share/licenses/firesteel, type: dir, packager: rpm, file_info: {mode: 0755}}
  - {dst: /usr/share/doc/firesteel, type: dir, packager: rpm, file_info: {mode: 0755}}
  - {dst: /usr/share/doc/firesteel/reference, type: dir, packager: rpm, file_info: {mode: 0755}}
  - {dst: /usr/share/doc/firesteel/operations, type: dir, packager: rpm, file_info: {mode: 0755}}
  - {dst: /usr/share/doc/firesteel/raftnode, type: dir, packager: rpm, file_info: {mode: 0755}}
  - {dst: /usr/share/doc/firesteel/membership, type: dir, packager: rpm, file_info: {mode: 0755}}
  - {dst: /usr/share/doc/firesteel/docs, type: dir, packager: rpm, file_info: {mode: 0755}}
  - {dst: /usr/share/doc/firesteel/docs/getting-started, type: dir, packager: rpm, file_info: {mode: 0755}}
  - {dst: /usr/share/doc/firesteel/docs/user-guide, type: dir, packager: rpm, file_info: {mode: 0755}}
  - {dst: /usr/share/doc/firesteel/docs/operations, type: dir, packager: rpm, file_info: {mode: 0755}}
  - {dst: /usr/share/doc/firesteel/docs/reference, type: dir, packager: rpm, file_info: {mode: 0755}}
  - {dst: /usr/share/doc/firesteel/docs/internals, type: dir, packager: rpm, file_info: {mode: 0755}}
  - {dst: /usr/share/doc/firesteel/monitoring, type: dir, packager: rpm, file_info: {mode: 0755}}
