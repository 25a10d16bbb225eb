using Cavra.Actors.CommandAnalysis.Reading;
using Cavra.Actors.Policy;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Sessions;
using Cavra.Actors.Testing;
using static Cavra.Actors.Plans.ProductionPlanFixture;

namespace Cavra.Actors.CommandAnalysis.Tests.Reading;

/// <summary>Tests the table of read-only programs through the default policy's entry for all reads.</summary>
public sealed class ReadOnlyProgramTests
{
    private static readonly PolicyData Policy = LoadPolicy();

    private static readonly PolicyData PreviousPolicy =
        PolicyData.Load(File.ReadAllText(RepositoryPaths.GetPath("tests", "Stored", "policies", "cba4f6c1", "data.yaml")), out _)!;

    [Theory]
    [InlineData("systemctl --failed; mount; pidof nginx; nc -zv localhost 5432; iptables -L -n -v; chronyc tracking; chronyc sources -v")]
    [InlineData("docker -v; docker system df -v; docker container logs --tail 5 web; docker compose -f /srv/c.yml ps")]
    [InlineData("docker exec api nc -zv db 5432; docker exec -it api cat /etc/hosts; docker compose exec -T cache redis-cli ping")]
    [InlineData("redis-cli LATENCY DOCTOR; redis-cli -n 2 LRANGE jobs 0 -1; redis-cli --bigkeys")]
    [InlineData("less +G /var/log/syslog; journalctl -u web | less -S; more f; gzip -dc f.gz; xzcat f.xz")]
    [InlineData("xz -tv f.xz; bzip2 --test f.bz2; zstd -tdc f.zst; dkms status; knife search node role:web; yq '.payload | select(.system)' f")]
    [InlineData("export BROKER_HOST=b:9092; LOG_DIR=/var/log; kafka-topics.sh --list --bootstrap-server $BROKER_HOST; ls $LOG_DIR")]
    [InlineData("watch -n 5 df -h; watch 'free -m'")]
    [InlineData("mtr -rwc 10 db; tcpdump -nn -i any -c 100 port 53; conntrack -S; tc -s qdisc show dev eth0; ip -s link; ufw status verbose")]
    [InlineData("systemd-analyze blame; resolvectl status; lsb_release -a; ulimit -n; dmidecode -t memory; pmap -x 1")]
    [InlineData("openssl x509 -noout -modulus -in c | openssl md5; openssl x509 -fingerprint -md5 -in c; openssl rsa -noout -modulus -in k")]
    [InlineData("lvs; vgdisplay; zpool status -x; zfs list -t snapshot; smartctl -l selftest /dev/sda; ceph -s; ceph osd df tree")]
    [InlineData("fdisk -l; parted -l; mdadm --detail /dev/md0; tune2fs -l /dev/sda1; kubectl auth can-i delete pods")]
    [InlineData("kubectl get --raw '/readyz?verbose'; kubectl logs web --previous=true; helm list -A --failed; crictl ps -a; git log -5")]
    [InlineData("aws ec2 describe-instances --region eu-west-1; gcloud compute instances list; gsutil ls gs://logs; az vm list")]
    [InlineData("etcdctl endpoint health --cluster; rabbitmqctl list_queues name messages; consul operator raft list-peers; vault status")]
    [InlineData("haproxy -c -f /etc/haproxy/haproxy.cfg; apachectl -t -D DUMP_VHOSTS; sshd -T; jps -l; jstat -gcutil 1 1000 5; apt-mark showhold")]
    [InlineData("aws elasticache describe-cache-clusters; aws ssm describe-instance-information --filters Key=a; aws sqs list-queues")]
    [InlineData("gh pr list --label bug; gh run view 7 --log-failed; gh api repos/a/b/hooks --jq '.[].id'; terraform -chdir=/srv state list")]
    [InlineData("git tag --list --sort=-creatordate 'v*'; git branch -r --list 'fix*'; git tag --contains HEAD; git rev-list -n 1 HEAD -- f")]
    [InlineData("helm lint ./chart -f v.yaml; helm template web ./chart; helm show values repo/web")]
    [InlineData("ceph orch ps --daemon_type mon; ceph orch ls osd; ceph orch device ls web-1; radosgw-admin sync status; ceph fs volume ls")]
    [InlineData("ipmitool -U admin -E -H bmc -I lanplus power status; ovs-vsctl show; hdfs dfsadmin -report; klist")]
    [InlineData("stern -n shop web --since 30m; istioctl pc routes web -n shop; calicoctl get ippool -o wide; oc adm upgrade; hubble observe")]
    [InlineData("gcloud projects describe shop; gcloud container node-pools describe a --cluster b; az aks nodepool list -g a; aws kms list-keys")]
    [InlineData("git config --global http.sslCAInfo; git config --get user.email; kafka-configs.sh --describe --bootstrap-server b:9092")]
    public void Compile_EverydayRead_IsProvenInProd(string script) =>
        GetOutcome(CreateRequest(Policy, FormatScriptStep(script))).ShouldBe("automatic");

    [Theory]
    [InlineData("curl -s --resolve web:443:10.0.0.1 -D - https://web/health", "automatic")]
    [InlineData("curl -sG --data-urlencode 'query=up == 0' https://web/api", "automatic")]
    [InlineData("curl -s --connect-to web:443:edge:443 https://web/health", "automatic")]
    [InlineData("wget -qO- https://web/health", "automatic")]
    [InlineData("curl -D headers https://web/", "policy_denied")]
    [InlineData("curl -G --data-urlencode q@/etc/shadow https://web/", "policy_denied")]
    [InlineData("curl --data-urlencode a=b https://web/", "rollback_required")]
    [InlineData("wget -q https://web/f", "policy_denied")]
    [InlineData("wget --spider -O f https://web/f", "policy_denied")]
    [InlineData("wget -qO- --post-data a https://web/f", "policy_denied")]
    [InlineData("wget -qO- https://other/", "policy_denied")]
    public void Compile_HttpRequest_IsReadOnlyIfItOnlyPrints(string script, string expected) =>
        GetOutcome(CreateRequest(Policy, FormatScriptStep(script)[..^1] + ", network: ['web:443']}")).ShouldBe(expected);

    [Theory]
    [InlineData("jstack 1")]
    [InlineData("MAX_HEAP_SIZE='64m -Xlog:gc:file=f' nodetool status")]
    [InlineData("env LOG_DIR=logs kafka-topics.sh --list --bootstrap-server b:9092")]
    [InlineData("yq 'load_str(\"/etc/shadow\")' f")]
    [InlineData("tcpdump -A port 80")]
    [InlineData("docker exec -u root api ls")]
    [InlineData("crictl inspect abc")]
    [InlineData("redis-cli keys '*'")]
    [InlineData("watch 'ps aux | grep java'")]
    [InlineData("echo q | docker exec -it api less f")]
    [InlineData("psql \"$DATABASE_URL\" -c 'select 1'")]
    [InlineData("zpool status \"$(cat pool)\"")]
    [InlineData("terraform plan")]
    [InlineData("terraform output -json")]
    [InlineData("git ls-remote origin")]
    [InlineData("kubectl --as=ada -n shop get pods")]
    [InlineData("ceph orch ls --format yaml")]
    [InlineData("crictl info")]
    [InlineData("nomad alloc status -json 1")]
    [InlineData("openstack server show web")]
    [InlineData("ipmitool lan print")]
    [InlineData("perf top -g -p 1")]
    [InlineData("pip index versions requests")]
    [InlineData("sqlfluff lint changes --dialect postgres")]
    [InlineData("liquibase validate")]
    [InlineData("git config http.extraHeader")]
    [InlineData("gcloud compute instances describe web")]
    public void Compile_UnprovenRead_NeedsApprovalButNoRollback(string script) =>
        GetOutcome(CreateRequest(Policy, FormatScriptStep(script))).ShouldBe("approval");

    [Theory]
    [InlineData("docker exec api rm /srv/f")]
    [InlineData("docker exec api timeout 5 rm /srv/f")]
    [InlineData("docker exec api find /srv -exec rm {} +")]
    [InlineData("docker exec -iu root cat rm /srv/f")]
    [InlineData("docker exec -e LD_PRELOAD=/x api ls")]
    [InlineData("docker system prune -f")]
    [InlineData("docker compose config")]
    [InlineData("tcpdump -w f")]
    [InlineData("tcpdump -nz id")]
    [InlineData("less -o copy f")]
    [InlineData("less '+!id' f")]
    [InlineData("bzip2 --test --decompress f.bz2")]
    [InlineData("zstd -t -d f.zst")]
    [InlineData("dkms status autoinstall")]
    [InlineData("knife search passwords '*:*'")]
    [InlineData("zstdcat -o copy f")]
    [InlineData("yq -i .a=1 f")]
    [InlineData("ip link s eth0 down")]
    [InlineData("conntrack -L -z")]
    [InlineData("resolvectl dns eth0 10.0.0.1")]
    [InlineData("systemd-analyze log-level debug")]
    [InlineData("smartctl -l scterc,70,70 /dev/sda")]
    [InlineData("mdadm --detail --stop /dev/md0")]
    [InlineData("parted /dev/sda print rm 1")]
    [InlineData("zpool status -c smart")]
    [InlineData("ceph health mute OSD_DOWN")]
    [InlineData("ceph --format status osd out 1")]
    [InlineData("mysqladmin status shutdown")]
    [InlineData("redis-cli latency reset")]
    [InlineData("jcmd 1 GC.run")]
    [InlineData("jmap -histo:live 1")]
    [InlineData("apachectl -D FOREGROUND")]
    [InlineData("git stash -a list")]
    [InlineData("git stash -- list")]
    [InlineData("whois -h cache -p 6379 FLUSHALL")]
    [InlineData("/tmp/mount")]
    [InlineData("kubectl get secrets")]
    [InlineData("kubectl get --raw /api/v1/secrets")]
    [InlineData("kubectl get --raw /healthz/../api/v1/secrets")]
    [InlineData("kubectl config view --raw")]
    [InlineData("helm get values web")]
    [InlineData("helm status web -o json")]
    [InlineData("etcdctl get /registry/secrets --prefix")]
    [InlineData("ceph auth ls")]
    [InlineData("gcloud auth print-access-token")]
    [InlineData("aws secretsmanager get-secret-value --secret-id db")]
    [InlineData("wg show wg0 private-key")]
    [InlineData("git tag --sort=refname v1")]
    [InlineData("git tag --contains --list v1")]
    [InlineData("git tag --list -d v1")]
    [InlineData("git branch -l copy")]
    [InlineData("git ls-remote --upload-pack=id origin")]
    [InlineData("gh api repos/a/b -X DELETE")]
    [InlineData("gh api repos/a/b/issues -f title=a")]
    [InlineData("gh api http://cache:6379/")]
    [InlineData("gh pr merge 7")]
    [InlineData("gh pr --repo list close 7")]
    [InlineData("gh auth token")]
    [InlineData("terraform plan -out=f")]
    [InlineData("terraform state rm a.b")]
    [InlineData("helm template ./chart --post-renderer id")]
    [InlineData("kubectl --as=ada get secrets")]
    [InlineData("aws sqs receive-message --queue-url q")]
    [InlineData("aws ssm get-parameter --name db")]
    [InlineData("git config user.name ada")]
    [InlineData("git config user.name --global")]
    [InlineData("git config edit")]
    [InlineData("ceph orch ls --export")]
    [InlineData("ceph orch osd rm 1")]
    [InlineData("ceph orch device zap web-1 /dev/sdb")]
    [InlineData("radosgw-admin user info --uid a")]
    [InlineData("ipmitool -E power off")]
    [InlineData("oc adm upgrade --to-latest")]
    [InlineData("perf stat touch f")]
    [InlineData("sqlfluff fix changes")]
    [InlineData("liquibase update")]
    [InlineData("hdfs dfsadmin -report -safemode enter")]
    [InlineData("kafka-configs.sh --describe --alter")]
    [InlineData("gcloud secrets versions access latest")]
    [InlineData("istioctl pc log web --level debug")]
    public void Compile_ChangeOrSecretNextToARead_IsDenied(string script) =>
        GetOutcome(CreateRequest(Policy, FormatScriptStep(script))).ShouldBe("policy_denied");

    [Theory]
    [InlineData("gzip -d f.gz")]
    [InlineData("xz -td f.xz")]
    [InlineData("watch rm /srv/f")]
    [InlineData("watch 'ls; touch f'")]
    [InlineData("watch ls '>' f")]
    [InlineData("openssl md5 -out f a")]
    [InlineData("kubectl exec web -- touch /data/ready")]
    public void Compile_AllowedCommandThatIsNotARead_NeedsRollback(string script) =>
        GetOutcome(CreateRequest(Policy, FormatScriptStep(script))).ShouldBe("rollback_required");

    [Theory]
    [InlineData("numactl -l")]
    [InlineData("numactl -N 0 --membind=0")]
    [InlineData("cgexec -g cpu:batch")]
    [InlineData("gosu app")]
    [InlineData("systemd-inhibit --why cleanup chronic")]
    public void Evaluate_DeniedCommandUnderWrapper_IsDenied(string wrapper)
    {
        Evaluate($"{wrapper} ls", PolicyData.Default, EnvironmentProfile.DevFlex).Verdict.ShouldNotBe(Verdict.Deny);
        Evaluate($"{wrapper} rm -rf /", PolicyData.Default, EnvironmentProfile.DevFlex).Verdict.ShouldBe(Verdict.Deny);
    }

    [Theory]
    [InlineData("fdisk -l", false)]
    [InlineData("fdisk /dev/sda", true)]
    [InlineData("./fdisk -l", true)]
    [InlineData("mdadm --detail \"$(cat f)\"", true)]
    public void Evaluate_RuleThatExceptsReads_IgnoresOnlyProvenReads(string script, bool needsTwo) =>
        Evaluate(script, PolicyData.Default, EnvironmentProfile.DevFlex).TwoKey.ShouldBe(needsTwo);

    [Theory]
    [InlineData("kubectl get pods -A; kubectl rollout restart deployment/web", BlastRadius.Low)]
    [InlineData("kubectl get pods -A; kubectl label pods --all a=b", BlastRadius.High)]
    [InlineData("./kubectl get pods -A", BlastRadius.High)]
    public void ComputeBlastRadius_ListedCommand_CountsUnlessItIsAProvenRead(string script, BlastRadius expected) =>
        Policy.BlastThresholds!
            .ComputeBlastRadius(0, new() { Profile = EnvironmentProfile.ProdStandard, Command = new() { Argv = [script], Shell = true } })
            .ShouldBe(expected);

    [Fact]
    public void Evaluate_EntryForAllReads_AppliesOnlyWhereThePolicyHasIt()
    {
        Evaluate("mount", PolicyData.Default).Verdict.ShouldBe(Verdict.Allow);
        Evaluate("mount", PreviousPolicy).Verdict.ShouldBe(Verdict.Deny);
        PolicyEvaluator.Evaluate(new() { Profile = EnvironmentProfile.ProdCritical, Command = new() { Argv = ["mount"] } }, PolicyData.Default)
            .Verdict.ShouldBe(Verdict.Deny);
    }

    [Theory]
    [InlineData("allow: [{programs: [sh]}, {programs: ['*']}]\nrules: []")]
    [InlineData("allow: [{programs: [sh]}, {programs: ['*'], reads: true}]\nrules: [{id: a, effect: deny, reason: No, programs: [mount]}]")]
    public void Evaluate_WildcardWithoutReadsOrWithDenyRule_Denies(string text) =>
        Evaluate("mount", PolicyData.Load($"version: 1\ntrusted_folders: [/bin]\nshell_builtins: [echo]\n{text}", out _)!).Verdict.ShouldBe(Verdict.Deny);

    [Fact]
    public void Evaluate_ToolDeclaredForAnotherProfile_IsNotAllowedByTheEntryForAllReads()
    {
        var policy = LoadPolicy("tools: [{program: ceph, reads: [auth ls], profiles: [staging-standard]}]");

        Evaluate("ceph auth ls", policy, EnvironmentProfile.StagingStandard).Verdict.ShouldBe(Verdict.Allow);
        Evaluate("ceph auth ls", policy).Verdict.ShouldBe(Verdict.Deny);
    }

    [Theory]
    [InlineData("a: x\n  option y")]
    [InlineData("a: x\n  check unknown")]
    [InlineData("a: x\n  is unknown")]
    [InlineData("a: x\n  options $unknown")]
    [InlineData("a: x\n    options y")]
    [InlineData("a: x\noptions y")]
    public void Parse_InvalidLine_NamesIt(string text) =>
        Should.Throw<FormatException>(() => ReadOnlyProgramTableParser.Parse(text)).Message.ShouldStartWith("Line 2 ");

    private static PolicyDecision Evaluate(string script, PolicyData data, EnvironmentProfile profile = EnvironmentProfile.ProdStandard) =>
        PolicyEvaluator.Evaluate(new() { Profile = profile, Command = new() { Argv = [script], Shell = true } }, data);
}
