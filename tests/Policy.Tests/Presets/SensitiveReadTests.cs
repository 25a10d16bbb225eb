using Cavra.Actors.Policy;
using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Policy.SensitiveReads;
using Cavra.Actors.Sessions;
using static Cavra.Actors.Presets.TeamPlanFixture;

namespace Cavra.Actors.Presets;

/// <summary>Tests which reads still need approval under the team preset.</summary>
public sealed class SensitiveReadTests
{
    [Theory]
    [InlineData("cat /etc/shadow")]
    [InlineData("head -n 3 //etc/./ssh/../shadow-")]
    [InlineData("cat /etc/sha*")]
    [InlineData("cat /e*/s?ad[o]w")]
    [InlineData("grep root /etc/*")]
    [InlineData("cat /etc/ssh/*rsa_key")]
    [InlineData("base64 ~/.ssh/deploy")]
    [InlineData("cat \"$HOME/.aws/credentials\"")]
    [InlineData("cat .pgpass")]
    [InlineData("cat ../../etc/shadow")]
    [InlineData("cat /home/*/.kube/config")]
    [InlineData("cat /home/ann/.*")]
    [InlineData("cat /srv/app/.env")]
    [InlineData("cat /srv/app/.env.production")]
    [InlineData("cat /srv/app/server.k*")]
    [InlineData("cat /etc/nginx/ssl/*")]
    [InlineData("cat /etc/letsencrypt/live/example.com/privkey.pem")]
    [InlineData("cat /backup/etc/shadow")]
    [InlineData("grep -r x /proc/1/root/etc")]
    [InlineData("cat /proc/$(pgrep -o nginx)/environ")]
    [InlineData("d=/proc; p=$(pgrep -o nginx); cat \"$d/$p/environ\"")]
    [InlineData("tr '\\0' ' ' < /proc/1/environ")]
    [InlineData("f=shadow; while read -r line; do echo \"$line\"; done < \"/etc/$f\"; uptime")]
    [InlineData("grep -rn password /etc")]
    [InlineData("grep --recursive BEGIN /home")]
    [InlineData("grep -r BEGIN")]
    [InlineData("grep -e root /etc/shadow")]
    [InlineData("grep -f /etc/shadow /etc/passwd")]
    [InlineData("grep -r --include='*.env' SECRET /srv")]
    [InlineData("cd /etc && cat shadow")]
    [InlineData("cd /etc; cd ssh; grep -r PRIVATE .")]
    [InlineData("cd \"$(dirname /etc/passwd)\"; cat shadow")]
    [InlineData("a=/etc/sha; b=dow; cat \"$a$b\"")]
    [InlineData("for f in /etc/hosts /etc/shadow; do cat \"$f\"; done")]
    [InlineData("for f in /etc/ssh/*; do cat \"$f\"; done")]
    [InlineData("cat \"$(ls /etc/shad*)\"")]
    [InlineData("cat \"$(echo L2V0Yy9zaGFkb3c= | base64 -d)\"")]
    [InlineData("timeout 5 awk -F: '{print $2}' /etc/shadow")]
    [InlineData("diff /etc /srv")]
    [InlineData("head -c 1000000 /dev/sda")]
    [InlineData("getent shadow")]
    [InlineData("ps auxeww")]
    [InlineData("ps -p 1 -o pid,environ")]
    [InlineData("docker top web auxe")]
    [InlineData("docker exec -w /run/secrets web cat db")]
    [InlineData("docker exec --workdir=/run/secrets web cat db")]
    [InlineData("kubectl get ns -o go-template-file=/etc/shadow")]
    [InlineData("echo /etc/shadow | xargs hd")]
    [InlineData("find /etc -type f -exec zmore {} +")]
    [InlineData("cat /etc/ceph/ceph.client.admin.keyring")]
    [InlineData("cat /var/lib/rabbitmq/.erlang.cookie")]
    [InlineData("docker inspect web")]
    [InlineData("docker container inspect --format json web")]
    [InlineData("docker service inspect web")]
    [InlineData("docker inspect -f '{{json .Config}}' web")]
    [InlineData("docker inspect --format='{{.Config.Env}}' web")]
    [InlineData("docker inspect -f '{{json .}}' web")]
    [InlineData("docker inspect -f '{{.Id}}' -f '{{json $}}' web")]
    [InlineData("docker exec web env")]
    [InlineData("docker compose exec web /usr/bin/printenv DATABASE_URL")]
    [InlineData("ps -auxwwe")]
    [InlineData("ps --no-headers eww")]
    [InlineData("ps -e -x")]
    [InlineData("ps axeo pid,args")]
    [InlineData("o=auxe; ps \"$o\"")]
    [InlineData("docker exec web ps -axe")]
    [InlineData("docker image inspect shop")]
    [InlineData("podman image inspect -f '{{json .History}}' shop")]
    [InlineData("docker history --no-trunc shop")]
    [InlineData("crictl inspecti shop")]
    [InlineData("systemctl show shop")]
    [InlineData("systemctl show -p MainPID,Environment shop")]
    [InlineData("systemd-analyze dump")]
    [InlineData("oc get oauthclients")]
    [InlineData("kubectl describe OAuthClient.oauth.openshift.io/console")]
    [InlineData("hubble observe --output=jsonpb")]
    [InlineData("tcpdump -nvi any port 80")]
    [InlineData("tcpdump -c 5 port 6379")]
    [InlineData("tcpdump -i qbr0 host mysql")]
    [InlineData("tcpdump not port 22")]
    [InlineData("tcpdump 'port 53 or (tcp and port 21)'")]
    [InlineData("tcpdump port 443 and tcp or udp")]
    public void Compile_ReadOfCredentials_NeedsOneApproval(string script)
    {
        var plan = Compile(CreateRequest([FormatScriptStep(script)]));

        DescribeApprovals(plan).ShouldBe("1 by 1 of approver");
        plan.Gates[0].Rules.ShouldContain(rule => rule.Id == SensitiveReadRule.CredentialRuleId);
    }

    [Theory]
    [InlineData("find /etc -name 'shad*' -exec cat {} +")]
    [InlineData("find /srv -name .env -exec cat {} \\;")]
    [InlineData("find /root -type f | xargs cat")]
    [InlineData("echo /etc/shadow | xargs -I FILE cat FILE")]
    [InlineData("tar -cf - /etc/ssh | base64")]
    [InlineData("tar -C /etc -cf - shadow")]
    [InlineData("wc --files0-from=/etc/shadow")]
    [InlineData("curl file:///etc/shadow")]
    [InlineData("#!/bin/bash\ncat /etc/{passwd,shadow}")]
    [InlineData("sed 'r /etc/shadow' /etc/hostname")]
    [InlineData("awk 'BEGIN { while ((getline line < \"/etc/shadow\") > 0) print line }'")]
    [InlineData("jq -n --rawfile a /etc/shadow '$a'")]
    [InlineData("sed -ne'1R/etc/shadow' /etc/hostname")]
    [InlineData("find /etc -name passwd -execdir cat shadow \\;")]
    [InlineData("pgrep nginx | xargs -I PID cat /proc/PID/environ")]
    [InlineData("ls /etc | xargs -I NAME cat /etc/NAME")]
    [InlineData("echo ../../etc/shadow | xargs -I{} cat /var/log/{}")]
    [InlineData("name=$(whoami); cat \"/etc/$name\"")]
    [InlineData("date -f /etc/shadow")]
    [InlineData("#!/bin/bash\necho \"$(</etc/shadow)\"; uptime")]
    [InlineData("cat \"${missing:-/etc/shadow}\"")]
    [InlineData("cat /etc/\"$(echo shadow)\"")]
    [InlineData("cat /etc/sha\"$(printf dow)\"")]
    [InlineData("cat /etc/ssl/*/*")]
    [InlineData("sh -c 'cat /etc/shadow'")]
    [InlineData("tcpdump -qA port 443")]
    [InlineData("tshark -V")]
    [InlineData("ngrep -q .")]
    [InlineData("tcpflow -c")]
    [InlineData("docker compose config")]
    [InlineData("docker exec web sh -c env")]
    [InlineData("systemctl show-environment")]
    public void Compile_IndirectReadOfCredentials_IsNeverAutomatic(string script) =>
        PlanCompiler.Compile(CreateRequest([FormatScriptStep(script)])).Plan!.Gates.ShouldAllBe(gate => !gate.Automatic);

    [Theory]
    [InlineData("tail -n 100 /var/log/nginx/error.log")]
    [InlineData("grep -i error /var/log/*")]
    [InlineData("grep -r 'api.key' /var/log")]
    [InlineData("grep -c . /var/log/kube* /var/log/syslog* /var/log/*.log")]
    [InlineData("grep -rn server_name /etc/nginx")]
    [InlineData("cat /etc/*release /etc/*.conf /etc/passwd /etc/nginx/conf.d/*")]
    [InlineData("cat /etc/ssh/sshd_config /etc/ssh/*.pub ~/.ssh/authorized_keys")]
    [InlineData("cat /etc/nginx/ssl/site.crt /srv/app/.env.example")]
    [InlineData("ls -l /etc/shadow ~/.ssh; stat /srv/app/.env")]
    [InlineData("find /etc -name '*.key'")]
    [InlineData("du -sh /* /home/*")]
    [InlineData("cat /proc/meminfo /proc/*/status /proc/$(pgrep -o nginx)/limits")]
    [InlineData("p=$(pgrep -o nginx); tr '\\0' ' ' < \"/proc/$p/cmdline\"")]
    [InlineData("cd /var/log && grep -r timeout .")]
    [InlineData("cd /etc/nginx && cat nginx.conf sites-enabled/*")]
    [InlineData("for f in /var/log/a.log /var/log/b.log; do tail \"$f\"; done")]
    [InlineData("for f in /var/log/*.log; do tail \"$f\"; done")]
    [InlineData("tail \"$(ls -t /var/log/app/* | head -n 1)\"")]
    [InlineData("grep \"^$(date +%F)\" /var/log/syslog")]
    [InlineData("sed -nr '/error/p; s/server.key//' /var/log/syslog")]
    [InlineData("pgrep nginx | xargs -I{} cat /proc/{}/status | head")]
    [InlineData("find /var/log -name '*.log' -exec grep -c error {} +")]
    [InlineData("jq -er .spec.env /srv/app/pod.json")]
    [InlineData("ps aux; ps -ef; ps -u postgres -o user; ps axo user")]
    [InlineData("docker top web; docker container top web aux; docker exec -w /app web cat VERSION; cat /etc/ceph/ceph.conf")]
    [InlineData("df /dev/sda1; journalctl -u nginx -n 50")]
    [InlineData("docker inspect -f '{{.State.Status}} {{.Config.Image}}' web; docker network inspect bridge")]
    [InlineData("docker inspect --format='{{json .State.Health}}' web; docker exec web grep env /app/README")]
    [InlineData("ps -eo pid,user,etime --sort -rss; ps -eLf; ps -eT; ps -aux; ps -ejH; ps -fu deploy; ps --user steve; ps -C sleep; ps -ef --forest")]
    [InlineData("docker image inspect -f '{{.Id}}' shop; docker history --format '{{.Size}}' shop; oc get pods")]
    [InlineData("systemctl show -p MainPID --value shop; systemctl show shop --property=EnvironmentFiles; systemctl status shop")]
    [InlineData("tcpdump -qn host db; tcpdump -nn -c 9 port 80 or 443; tcpdump -vv 'host db and (port 53 or icmp)'; tcpdump -D")]
    [InlineData("tcpdump -n 'tcp[tcpflags] & (tcp-syn|tcp-rst) != 0'")]
    public void Compile_OrdinaryRead_NeedsNoApproval(string script)
    {
        var plan = Compile(CreateRequest([FormatScriptStep(script)]));

        plan.Gates.ShouldHaveSingleItem().Automatic.ShouldBeTrue(plan.Steps[0].Decision.Reason + string.Concat(plan.Gates[0].Rules));
    }

    [Theory]
    [InlineData("{name: S, command: [psql, -c, 'select 1']}", SensitiveReadRule.DatabaseRuleId)]
    [InlineData("{name: S, command: [redis-cli, get, session], hosts: web-1}", SensitiveReadRule.DatabaseRuleId)]
    [InlineData("{name: S, command: [uptime], hosts: web-1, become: root}", "privilege.account")]
    [InlineData("{name: S, command: [sudo, cat, /var/log/syslog], hosts: web-1}", "privilege.account")]
    [InlineData("{name: S, command: [cat, shadow], cwd: /etc, hosts: web-1}", SensitiveReadRule.CredentialRuleId)]
    [InlineData("{name: S, command: [uptime], rollback: {command: [cat, /etc/shadow]}}", SensitiveReadRule.CredentialRuleId)]
    public void Compile_SensitiveReadWithFullConfidence_NeedsApprovalInStagingAndProd(string step, string rule)
    {
        foreach (var profile in new[] { EnvironmentProfile.StagingStandard, EnvironmentProfile.ProdStandard })
        {
            var plan = Compile(CreateRequest([step.Insert(1, "confidence_score: 1, ")], profile));

            DescribeApprovals(plan).ShouldBe("1 by 1 of approver");
            plan.Gates[0].Rules.ShouldContain(hit => hit.Id == rule);
        }
    }

    [Theory]
    [InlineData("get, secrets", true)]
    [InlineData("-n, shop, get, secret/db, -o, yaml", true)]
    [InlineData("get, pods", false)]
    public void Evaluate_KubectlOnHost_WarnsAboutSecrets(string arguments, bool warns) =>
        Compile(CreateRequest([$"{{name: S, command: [kubectl, {arguments}], hosts: web-1, rollback: {{command: [uptime]}}}}"]))
            .Gates[0].Rules.Any(rule => rule.Id == SensitiveReadRule.CredentialRuleId).ShouldBe(warns);

    [Theory]
    [InlineData("credential_files: [/srv/app/secrets]", "cat /srv/app/secrets/token", Verdict.RequireApproval)]
    [InlineData("", "cat /srv/app/secrets/token", Verdict.Allow)]
    [InlineData("reading_asks_nobody: [prod-standard]", "psql -c 'select 1'", Verdict.Allow)]
    public void Compile_PolicyWithAdditions_ChangesWhichReadsAsk(string additions, string script, Verdict expected) =>
        Compile(CreateRequest([FormatScriptStep(script)]) with { Policy = LoadPolicy(additions) }).Steps[0].Decision.Verdict.ShouldBe(expected);

    [Theory]
    [InlineData("*rsa_key", "ssh_host_*_key", true)]
    [InlineData("s?adow", "shadow", true)]
    [InlineData("*", "", true)]
    [InlineData("a*c", "*b", false)]
    [InlineData("*.log", "*.key", false)]
    [InlineData("ab", "a", false)]
    public void Overlaps_TwoPatterns_IsTrueIfOneNameMatchesBoth(string first, string second, bool expected) =>
        (NamePattern.Overlaps(first, second), NamePattern.Overlaps(second, first)).ShouldBe((expected, expected));
}
