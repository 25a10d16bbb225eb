using Cavra.Actors.Hosts.Terminals;
using Cavra.Actors.Policy;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.CommandAnalysis.Tests.Reading;

/// <summary>Reads with substitutions, patterns, variables, find -exec and xargs, on a prod host.</summary>
public sealed class ComputedArgumentTests
{
    [Theory]
    [InlineData("lsof -p $(pgrep -o java)")]
    [InlineData("curl http://$(hostname):9100/metrics")]
    [InlineData("curl -s \"https://$(hostname -f)/health?a=1\" | head; curl http://`hostname -s`:8080")]
    [InlineData("lsof -nP -p `pgrep java` | wc -l")]
    [InlineData("PID=$(pgrep -f 'java -jar' | head -1); top -b -n 1 -p $PID")]
    [InlineData("for p in $(pgrep nginx 2>/dev/null); do timeout 5 lsof -p $p; done")]
    [InlineData("journalctl _PID=$(systemctl show -p MainPID --value nginx)")]
    [InlineData("curl -s http://127.0.0.1:8500/v1/session/node/$( hostname -s ) | jq .")]
    [InlineData("curl -s http://127.0.0.1:8500/v1/kv/service/?recurse=1")]
    [InlineData("curl \\\n  \"localhost:9200/$index/_stats\"")]
    [InlineData("curl 'http://localhost:9090/api/v1/query?query=up{job=\"api\"}'")]
    [InlineData("for port in 80 8080; do curl -sI http://localhost:$port/; done")]
    [InlineData("NS=shop; kubectl -n $NS logs $(kubectl -n $NS get pods -l app=web -o name | head -n 1)")]
    [InlineData("POD=$(kubectl get pods -o jsonpath='{.items[0].metadata.name}'); kubectl describe pod $POD")]
    [InlineData("docker inspect $(docker ps -q)")]
    [InlineData("docker ps -q | xargs docker inspect")]
    [InlineData("pgrep java | xargs -I{} lsof -p {}")]
    [InlineData("find $HOME /var/log/{nginx,app} -name \"*$(date +%F)*\"; lsof -u $USER")]
    [InlineData("find /var/log -name '*.log' -exec grep -l error {} +")]
    [InlineData("find /etc/app -type f -exec sed -n 1p {} \\; -exec ls -l {} \\;")]
    [InlineData("find /backup -name '*.tar' -exec tar -tf {} ';'")]
    [InlineData("find . -print0 | xargs -0 -r grep -c error")]
    [InlineData("cat ids | xargs -I% sort /srv/%")]
    [InlineData("export NAMESPACE=a POD=b CONTAINER=c STATEFULSET=d; kubectl -n $NAMESPACE logs $POD -c $CONTAINER")]
    [InlineData("WIDGET=nginx; CONFIG=/etc/app.conf; journalctl -u $WIDGET; sed -n p $CONFIG")]
    [InlineData("#!/bin/bash\nexport GITLAB_PROJECT=$(cat f) issue_link=x AWS_REGION=eu; ls")]
    [InlineData("export ES_HOST=localhost:9200; curl -s $ES_HOST/_cat/indices")]
    public void Evaluate_ReadWithComputedArgument_IsAllowedAndProven(string script)
    {
        var decision = Evaluate(script);

        decision.Verdict.ShouldBe(Verdict.Allow, decision.Reason);
        IsProven(script).ShouldBeTrue();
    }

    [Theory]
    [InlineData("lsof -p $(cat pid)")]
    [InlineData("sort $(pgrep -l java)")]
    [InlineData("sort $(pgrep -d ' -' java)")]
    [InlineData("sort $(pgrep \"$name\")")]
    [InlineData("sort $(pgrep java 2>&1)")]
    [InlineData("sort $(pgrep java; cat f)")]
    [InlineData("sort $(pgrep java || cat f)")]
    [InlineData("sort $(pgrep java | head -1 f)")]
    [InlineData("sort $(hostname | tail -c 3)")]
    [InlineData("sort $(hostname | grep -o '.i')")]
    [InlineData("sort $(cat f | head -1)")]
    [InlineData("sort $(date +-o%F)")]
    [InlineData("sort $(date -d 1969-01-01 +%s)")]
    [InlineData("sort $(pgrep none)-oout")]
    [InlineData("sort -k $(pgrep none) -t -oout")]
    [InlineData("uniq $(pgrep java)")]
    [InlineData("IFS=b; sort $(hostname)")]
    [InlineData("hostname() { cat f; }; sort $(hostname)")]
    [InlineData("read -r USER < f; sort $USER")]
    [InlineData("sort {a,-oout}")]
    [InlineData("kubectl get $(hostname)")]
    [InlineData("kubectl describe $(kubectl get clusterroles -o name)")]
    [InlineData("curl http://localhost/$(cat f)")]
    [InlineData("curl http://localhost$(hostname)/")]
    [InlineData("curl http://$(hostname).other.example/")]
    [InlineData("curl http://$(hostname):80@other.example/")]
    [InlineData("curl http://$(hostname)/$(cat f)")]
    [InlineData("curl http://$(hostname -I):9100/")]
    [InlineData("curl http://$(whoami):9100/")]
    [InlineData("curl -X POST http://$(hostname):9100/")]
    [InlineData("hostname() { cat f; }; curl http://$(hostname):9100/")]
    [InlineData("curl \"http://localhost:80$rest\"")]
    [InlineData("curl http://localhost:80?a")]
    [InlineData("curl --resolve \"$(cat f)\" http://web/")]
    [InlineData("curl gopher:/localhost:6379/_FLUSHALL")]
    [InlineData("find . -exec sed -i s/a/b/ {} +")]
    [InlineData("find . -exec uniq {} +")]
    [InlineData("find . -exec ls {} \\; -delete")]
    [InlineData("find . -exec echo \"$end\" -delete -exec echo \\;")]
    [InlineData("find . -exec sed -n p + -i {} \\;")]
    [InlineData("find . -execdir sort {} \\;")]
    [InlineData("find -files0-from f -exec sort {} \\;")]
    [InlineData("find . -exec awk '{}' \\;")]
    [InlineData("cat f | xargs sort")]
    [InlineData("cat f | xargs -I{} sort {}")]
    [InlineData("cat f | xargs -I{} -L1 sort ./{}")]
    [InlineData("cat f | xargs -I a cat a")]
    [InlineData("pgrep java | xargs -a f sort")]
    [InlineData("pgrep java | xargs sort < f")]
    [InlineData("hostname | xargs -d b sort")]
    [InlineData("cat f | xargs --process-slot-var=GIT_DIR cat")]
    [InlineData("cat f | xargs -I ONLY psql -c 'select n from v'")]
    [InlineData("export WIDGET=x; ls")]
    [InlineData("export NAME=$(cat f); ls")]
    [InlineData("#!/bin/bash\n'export' NAME=$(cat f); ls")]
    [InlineData("export AWS_ENDPOINT_URL=http://other; ls")]
    [InlineData("GIT_SSH_COMMAND=x; git status")]
    [InlineData("export DOCKER_HOST=ssh://other; docker ps")]
    [InlineData("export CONTAINER_HOST=ssh://other; podman ps")]
    [InlineData("#!/bin/bash\nRANDOM='a[$(touch out)]'; ls")]
    public void IsReadOnly_ArgumentMayBecomeOptionOrAction_IsFalse(string script) => IsProven(script).ShouldBeFalse();

    [Theory]
    [InlineData("sudo lsof -p $(pgrep -o java)")]
    [InlineData("sudo find /var/log -exec cat {} +")]
    [InlineData("sudo curl http://$(hostname):9100/metrics")]
    [InlineData("lsof -p \"$(cat /run/app.pid)\"")]
    [InlineData("pgrep git | xargs -i sudo cat /proc/{}/status")]
    [InlineData("dig +short web | xargs -i dig +short -x {}")]
    [InlineData("find \"$dir\" -exec grep \"$pattern\" {} +")]
    public void AppearsReadOnly_UnprovenRead_CanStartWithoutRollback(string script)
    {
        var decision = Evaluate(script);

        (decision.Verdict == Verdict.Deny || decision.TwoKey).ShouldBeFalse(decision.Reason);
        ReadOnlyStepAnalyzer.AppearsReadOnly(CreateScript(script), PolicyData.Default, isOnHosts: true).ShouldBeTrue();
    }

    [Theory]
    [InlineData("find . -exec rm {} +")]
    [InlineData("find . -exec timeout 5 touch {} \\;")]
    [InlineData("find . -exec grep $pattern {} \\;")]
    [InlineData("find . -exec ls {} \\; -fprint out")]
    [InlineData("ls | xargs -I% rm %")]
    [InlineData("ls | xargs sed -n p")]
    public void AppearsReadOnly_StartedCommandMayMakeChanges_IsFalse(string script) =>
        ReadOnlyStepAnalyzer.AppearsReadOnly(CreateScript(script), PolicyData.Default, isOnHosts: true).ShouldBeFalse();

    [Theory]
    [InlineData("ls | xargs -I% rm %")]
    [InlineData("kubectl delete pod $(kubectl get pods -o name)")]
    [InlineData("rm $(pgrep java)")]
    public void Evaluate_ChangeWithComputedArgument_StillNeedsTwoApprovals(string script) => Evaluate(script).TwoKey.ShouldBeTrue();

    [Theory]
    [InlineData("NS=shop; kubectl -n $NS logs web -c $CONTAINER", "`$CONTAINER` ... double quotes")]
    [InlineData("curl \"http://$host/health\"", "`$host` ... Set it first")]
    [InlineData("lsof -p $(cat pid)", "command substitution")]
    [InlineData("sed -n p *.log", "Put ./ before the pattern")]
    [InlineData("sed -i s/a/b/ $file", "allowed to write")]
    public void Evaluate_DeniedCommandWithComputedArgument_NamesTheCause(string script, string expected) =>
        Evaluate(script).Reason.ShouldMention(expected);

    [Fact]
    public void IsReadOnly_StateAfterChangingDirectory_IsTrue() => IsProven(ShellRestoreScript.PrependState(
        CreateScript("uptime"), [new("PWD") { Value = "/usr" }, new("OLDPWD") { Value = "/work", Exported = true }]).Argv[0]).ShouldBeTrue();

    [Theory]
    [InlineData("localhost:80", Verdict.Allow)]
    [InlineData("other:80", Verdict.Deny)]
    public void Evaluate_ComputedPathOnWorker_StillNeedsNetworkEntry(string network, Verdict expected) => PolicyEvaluator.Evaluate(
        CreateQuestion("curl http://localhost/$(hostname)") with { IsOnHosts = false, Network = [network] }, PolicyData.Default)
        .Verdict.ShouldBe(expected);

    [Theory]
    [InlineData("/srv/app", Verdict.Allow)]
    [InlineData("/etc", Verdict.Deny)]
    public void Evaluate_ManyDefaults_ChecksTheirValues(string last, Verdict expected)
    {
        var numbers = Enumerable.Range(0, 30).ToList();
        var defaults = string.Concat(numbers.Select(n => $"V{n}=${{V{n}:-/srv/{n}}}\n"));
        var all = string.Join(' ', numbers.Select(n => $"\"$V{n}\""));

        var decision = Evaluate($"{defaults}echo {all}\nchown \"${{RECURSIVE:+-R}}\" app {all} \"${{LAST:-{last}}}\"");

        decision.Verdict.ShouldBe(expected, decision.Reason);
        decision.Reason.ShouldNotContain("too many");
    }

    [Fact]
    public void Evaluate_ManyPrintedCombinations_LeavesBudgetForOtherCommands()
    {
        var numbers = Enumerable.Range(0, 14).ToList();
        var branches = string.Concat(numbers.Select(n => $"v{n}=first; test -e {n} && v{n}=second\n"));
        var echo = $"echo {string.Join(' ', numbers.Select(n => $"\"$v{n}\""))}\n";

        Evaluate(branches + string.Concat(Enumerable.Repeat(echo, 8)) + "touch \"/srv/$v1\"").Verdict.ShouldBe(Verdict.Allow);
    }

    private static StepCommand CreateScript(string script) => new() { Argv = [script], Shell = true };

    private static PolicyQuestion CreateQuestion(string script) =>
        new() { Profile = EnvironmentProfile.ProdStandard, Command = CreateScript(script), IsOnHosts = true };

    private static PolicyDecision Evaluate(string script) => PolicyEvaluator.Evaluate(CreateQuestion(script), PolicyData.Default);

    private static bool IsProven(string script) => ReadOnlyStepAnalyzer.IsReadOnly(CreateQuestion(script), PolicyData.Default);
}
