using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.AdHoc;

namespace Cavra.Actors.Presets;

public sealed class NamedScriptPlanTests
{
    [Theory]
    [InlineData("/srv/fix.sh --now", "/srv/fix.sh")]
    [InlineData("sudo -u app bash -eu -o pipefail /srv/fix.sh", "/srv/fix.sh")]
    [InlineData("cd /srv && cd app && chmod +x run && timeout 60 ./run", "/srv/app/run")]
    [InlineData("source ~/venv/bin/activate && python3 -u manage.py migrate", "~/venv/bin/activate ./manage.py")]
    [InlineData("sudo sh -c 'cd /srv && ./a'; sh <b", "/srv/a ./b?")]
    [InlineData("/srv/venv/bin/python /srv/job.py", "/srv/job.py")]
    [InlineData("git -C /srv pull && /srv/deploy.sh", "/srv/deploy.sh?")]
    [InlineData("echo true >/tmp/x.sh; sh /tmp/x.sh", "/tmp/x.sh?")]
    [InlineData("(cd /srv); ./deploy.sh", "./deploy.sh?")]
    [InlineData("sudo -u app ENV=prod timeout -s KILL 60 /srv/fix.sh", "/srv/fix.sh")]
    [InlineData("/srv/deploy.sh; git -C /srv pull; /srv/deploy.sh", "/srv/deploy.sh?")]
    [InlineData("sudo bash -c '~/fix.sh'", "a computed name?")]
    [InlineData("backup.sh", "backup.sh?")]
    [InlineData("python3 -m http.server", "")]
    [InlineData("/usr/sbin/logrotate -f /etc/logrotate.conf", "")]
    public void TypedCommand_NamesItsScripts_AndMarksThoseThatCannotBeCovered(string command, string expected) =>
        Describe(new(command) { Hosts = ["web-1"] }).ShouldBe(expected);

    [Theory]
    [InlineData("sed -i s/a/b/ /etc/app.conf", "/srv/current/run.sh")]
    [InlineData("source /srv/venv/bin/activate", "/srv/current/run.sh")]
    [InlineData("systemctl stop app", "/srv/current/run.sh")]
    [InlineData("cp /tmp/run.sh /srv/releases/7/", "/srv/current/run.sh?")]
    [InlineData("ln -sfn /srv/releases/7 /srv/current", "/srv/current/run.sh?")]
    [InlineData("git -C /srv/current pull", "/srv/current/run.sh?")]
    public void EarlierLine_ThatMayWriteTheScript_LeavesItUncovered(string first, string expected) =>
        Describe(new(first) { Hosts = ["web-1"], Then = [new("/srv/current/run.sh") { Hosts = ["web-1"] }] }).ShouldBe(expected);

    private static string Describe(AdHocCommand command)
    {
        var request = TeamPlanFixture.CreateRequest(["{hosts: web-1, command: uptime}"]) with
        {
            Runbook = AdHocRunbookBuilder.BuildRunbook(command, out _)!,
            InfersRollbacks = true,
            InspectsChanges = true,
        };
        var scripts = PlanCompiler.Compile(request).Plan!.Steps[^1].Inspection?.Scripts ?? default;
        return scripts.IsDefault ? "" : string.Join(' ', scripts.Select(script => script.Path + (script.Doubt is null ? "" : "?")));
    }
}
