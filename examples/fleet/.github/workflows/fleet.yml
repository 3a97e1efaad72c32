# For each pull request, and once a night, this workflow compares the definitions in the repository
# with the definitions in the cluster. For the main branch, it shows what would change on each
# member, and then deploys the change.
#
# It needs:
#   - runners that have gcheck installed, and can reach a daemon that runs with -cli-tls-cert;
#   - the repository variables GOSSIPCHECK_SERVER (tls://HOST) and GOSSIPCHECK_CA (the certificate);
#   - the repository secret TOKEN: a token with the role "view";
#   - the environment "production", limited to the main branch, with three secrets: TOKEN (a token
#     with the role "admin"), SIGNING_KEY (a private key that is listed in the file "operators") and
#     SHOP_PEM (the certificate and the private key of the shop).
#
# A pull request runs its own versions of ci.sh and of this file. Its code could stay on a runner,
# and read the admin token of a later job. The jobs therefore use separate runners on separate
# machines. A runner label is not enough to separate them, because a pull request can change the
# label. Put the runner of the job "deploy" into the runner group "fleet-apply", and allow that
# group only for this workflow at refs/heads/main.
name: fleet
on:
  pull_request:
  push:
    branches: [main]
  schedule:
    - cron: "17 3 * * *"
permissions:
  contents: read
env:
  GOSSIPCHECK_SERVER: ${{ vars.GOSSIPCHECK_SERVER }}
  CA: ${{ vars.GOSSIPCHECK_CA }}
jobs:
  difference:
    if: github.event_name != 'push'
    runs-on: { group: fleet-view }
    steps:
      - uses: actions/checkout@v7.0.1
      # Exit code 3: all that this token can compare is the same. It cannot read a kept value of -var.
      - run: ./ci.sh plan -strict=${{ github.event_name == 'schedule' }} || [ $? = 3 ]
        env:
          TOKEN: ${{ secrets.TOKEN }}
  deploy:
    if: github.event_name == 'push'
    runs-on: { group: fleet-apply }
    environment: production
    concurrency: fleet
    steps:
      - uses: actions/checkout@v7.0.1
      # "gcheck deploy" shows its plan first, and stops there if the change cannot work.
      - run: ./ci.sh deploy -yes -comment="$(git log -1 --format='%h %an, %s')"
        env:
          TOKEN: ${{ secrets.TOKEN }}
          SIGNING_KEY: ${{ secrets.SIGNING_KEY }}
          SHOP_PEM: ${{ secrets.SHOP_PEM }}
