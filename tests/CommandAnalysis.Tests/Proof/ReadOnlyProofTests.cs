using Cavra.Actors.Plans;
using Cavra.Actors.Policy;
using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.CommandAnalysis.Tests.Proof;

/// <summary>Tests which scripts are read-only, which need approval and which are denied.</summary>
public sealed class ReadOnlyProofTests
{
    private const string KubeCredential = "credentials: [kube]";

    [Theory]
    [InlineData("df -P /srv | awk 'NR > 1 {print $5 / 2}' | sed 's/%//'")]
    [InlineData("awk \"{ print \\$1 }\" $files")]
    [InlineData("sed ':a;N;$!ba;s/\\n/ /g' f")]
    [InlineData("NAMESPACE=shop; for k in pods services; do kubectl -n \"$NAMESPACE\" get \"$k\" -o wide; done")]
    [InlineData("pod=$(cat f); kubectl logs \"pod/$pod\" --tail=50; kubectl describe pod -- \"$pod\"")]
    [InlineData("for log in /var/log/auth.log*; do if [ -r \"$log\" ]; then zgrep -h -E 'sshd' \"$log\"; fi; done")]
    [InlineData("set -eu\nused=$(du -sk v | cut -f 1)\ntest \"$used\" -gt 5 && echo \"used $used\"")]
    [InlineData("n=0; while IFS= read -r line; do n=$((n + 1)); ls -l \"$line\"; done < f")]
    [InlineData("#!/bin/bash\nset -euo pipefail\nif [[ -f a && $x == b* ]]; then diff <(sort a) b; fi")]
    [InlineData("echo | openssl s_client -connect web:443 2>/dev/null | openssl x509 -noout -dates")]
    [InlineData("LC_ALL=C TZ=UTC journalctl -u \"$unit\" --since -1h; git -C /srv/app log --oneline -n 5; tar tvf a.tar")]
    [InlineData("find /srv -name \"$pattern\" -mtime -1; systemctl --no-pager status nginx; docker logs --tail 50 web")]
    [InlineData("kubectl --kubeconfig /run/cavra/credentials/kube get pods", KubeCredential)]
    [InlineData("export KUBECONFIG=/run/cavra/credentials/kube; kubectl get pods", KubeCredential)]
    [InlineData("df", "credentials: [{id: a, env: API_TOKEN}]")]
    [InlineData("ps aux | awk '{print $2, $3}'")]
    [InlineData("df -h | awk 'NR>1 {printf \"%s %s\", $5, $6}'")]
    [InlineData("sed -E 's/[0-9]{1,3}/x/' f; docker ps --format \"{{.Names}},{{.Status}}\" | sort")]
    public void Compile_CommonReadInStaging_NeedsNoApproval(string script, string step = "") =>
        GetGate(script, step).Rules.ShouldHaveSingleItem().Id.ShouldBe(RuleHit.ReadOnlyRuleId);

    [Theory]
    [InlineData("find /srv \"$(cat f)\"")]
    [InlineData("false && dir=/srv; find \"$dir\" -name x")]
    [InlineData("kubectl logs \"$pod\"")]
    [InlineData("kubectl get \"s$rest\"")]
    [InlineData("uniq /srv/*")]
    [InlineData("show() { ls; }; show")]
    [InlineData("main() { show; }\nshow() { ls; }\nmain")]
    [InlineData("hash; ls")]
    [InlineData("#!/bin/bash\nread -r n < f; ls; echo $((n + 1))")]
    [InlineData("#!/bin/bash\nprintf -v x y; ls")]
    [InlineData("#!/bin/bash\nls; [ $x -gt 1 ]")]
    [InlineData("#!/tmp/bash\nls")]
    [InlineData("read -r HOME < f; git status")]
    [InlineData("GIT_EXTERNAL_DIFF=touch git diff")]
    [InlineData("env TAR_OPTIONS=-Itouch tar -tf a.tar")]
    [InlineData("git diff", "credentials: [{id: a, env: GIT_EXTERNAL_DIFF}]")]
    [InlineData("ls 2< f > /dev/stderr")]
    [InlineData("echo FLUSHALL | openssl s_client -connect cache:6380")]
    [InlineData("{ openssl s_client -connect cache:6380; } < f")]
    [InlineData("awk 'BEGIN { getline x < \"/inet/tcp/0/cache/6379\" }'")]
    [InlineData("tar -tf host:a.tar")]
    [InlineData("git remote show origin")]
    [InlineData("service ../../tmp/x status")]
    [InlineData("service --status-all")]
    [InlineData("rpm -qV nginx")]
    [InlineData("diff -l a b")]
    [InlineData("kubectl --kubeconfig /tmp/x get pods", KubeCredential)]
    [InlineData("kubectl --kubeconfig=/run/cavra/credentials/kube get pods")]
    [InlineData("KUBECONFIG=/tmp/x kubectl get pods")]
    [InlineData("IFS=,; ls")]
    public void Compile_UnprovenReadOutsideDev_RequiresApprovalButNoRollback(string script, string step = "")
    {
        var gate = GetGate(script, step);
        gate.Automatic.ShouldBeFalse();
        gate.Rules.ShouldContain(rule => rule.Id == "gate.unproven-read");
        PlanFixture.GetProblemCodes(CreateRequest(EnvironmentProfile.ProdStandard, script, step)).ShouldBeEmpty();
    }

    [Theory]
    [InlineData("(python3() { :; }); ls; python3 x")]
    [InlineData("if false; then python3() { :; }; fi; python3 x")]
    [InlineData("false &&\npython3() { :; }\npython3 x")]
    [InlineData("python3() { :; } | cat; python3 x")]
    [InlineData("python3() { :; } & python3 x")]
    [InlineData("python3 x; python3() { :; }")]
    [InlineData("f() { python3 x; }; f; python3() { :; }")]
    [InlineData("python3() { :; }; unset -f python3; python3 x")]
    [InlineData("python3() { :; }; env python3 x")]
    [InlineData("python3() { :; }; command python3 x")]
    [InlineData("#!/bin/bash\n'python3'() { :; }\npython3 x")]
    [InlineData("#!/bin/sh\nfunction python3\n{ :; }\npython3 x")]
    [InlineData("hash -p /usr/bin/touch ls; ls f")]
    [InlineData("for PATH in /tmp; do ls; done")]
    [InlineData("mode=-i; sed s/a/b/ \"$mode\" f")]
    [InlineData("for k in configmaps secrets; do kubectl get \"$k\"; done")]
    [InlineData("awk '{ print $1 \\\n> \"f\" }'")]
    [InlineData("awk '{ print $1,\n$2 > \"f\" }'")]
    [InlineData("awk '{ print > \"/dev/stderr\" \"x\" }'")]
    [InlineData("sed -n ':a w f'")]
    [InlineData("sed -n '# c\\\nw f'")]
    [InlineData("tar If 'touch f' x -t")]
    [InlineData("kubectl -p get patch deploy/web")]
    [InlineData("git branch -C copy")]
    public void Compile_HiddenChangeInStaging_IsDenied(string script) =>
        PlanFixture.GetProblemCodes(CreateRequest(EnvironmentProfile.StagingStandard, script, "")).ShouldBe(["policy_denied"]);

    [Theory]
    [InlineData("systemctl restart web; ps | awk '{print $1}' > /srv/f", true)]
    [InlineData("cleanup() { rm -f x; }\ntrap cleanup EXIT\ntouch x", true)]
    [InlineData("sed s/a/b/ \"$(cat mode)\" f", false)]
    [InlineData("action=-delete; find /srv -name '*.log' \"$action\"", false)]
    [InlineData("IFS=,; args=/srv,-delete; find $args", false)]
    public void Compile_ConfidentStepInStaging_NeedsApprovalOnlyForUnprovenRead(string script, bool isAutomatic) =>
        GetGate(script, "confidence_score: 1").Automatic.ShouldBe(isAutomatic);

    private static CompileRequest CreateRequest(EnvironmentProfile profile, string script, string step) =>
        PlanFixture.CreateRequest(profile, command: JsonSerializer.Serialize(script), stepFields: "shell: true\n" + step, rollback: false);

    private static PlannedGate GetGate(string script, string step) =>
        PlanFixture.CompilePlan(CreateRequest(EnvironmentProfile.StagingStandard, script, step)).Gates.First(g => g.StepNumbers.Contains(2));
}
