using Cavra.Actors.Hosts.Commands;
using Cavra.Actors.Policy;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Hosts.Tests;

public sealed class HostProgramTests
{
    /// <summary>Stored plans depend on how these commands are read, so a row must not change.</summary>
    [Theory]
    [InlineData("cp /a /b", "diff undo")]
    [InlineData("cp a /b", "undo matches")]
    [InlineData("cp -r /a /b", "undo matches")]
    [InlineData("cp -u /a/* /b", "matches")]
    [InlineData("cp -l /a/* /b", "")]
    [InlineData("rm -f /a", "diff undo matches")]
    [InlineData("rm -r /a", "matches")]
    [InlineData("chown -R web /a", "undo matches")]
    [InlineData("chown -R --quiet web /a", "matches")]
    [InlineData("chmod -w /a/*", "undo matches")]
    [InlineData("sed -i s/a/b/ /a/*", "undo matches")]
    [InlineData("sed -i 'w /b' /a/*", "")]
    [InlineData("tar xf /a.tar -C /b", "undo matches")]
    [InlineData("tar xfC /a.tar /b", "undo")]
    [InlineData("tar xf /a.tar --acls", "undo")]
    [InlineData("tar xf /a.tar --overwrite", "matches")]
    [InlineData("unzip -j /a.zip", "undo")]
    [InlineData("sudo systemctl restart web", "diff undo")]
    [InlineData("sudo DEBIAN_FRONTEND=noninteractive rm /a", "matches")]
    [InlineData("docker compose up -d", "undo matches")]
    [InlineData("docker compose down -v", "matches")]
    [InlineData("docker restart web", "undo")]
    [InlineData("/opt/rm /a", "")]
    public void Read_Command_SupportsOnlyTheUsesOfItsOptions(string text, string expected)
    {
        var step = CreateStep(text);

        var effects = HostCommandAnalyzer.AnalyzeWithTrees(step);
        var matches = HostCommandAnalyzer.ReadMatches(step.Command);

        (string Name, bool IsSupported)[] uses =
            [("diff", effects.PreviewProblem is null), ("undo", effects.Problem is null), ("matches", !matches.Calls.IsEmpty)];
        string.Join(' ', uses.Where(use => use.IsSupported).Select(use => use.Name)).ShouldBe(expected);
    }

    [Theory]
    [InlineData("sudo nginx -t && sudo nginx -s reload", "nginx -s reload (as root)")]
    [InlineData("apachectl configtest && apachectl graceful", "apachectl graceful")]
    [InlineData("postfix check; postfix reload", "postfix reload")]
    [InlineData("named-checkconf && rndc reload example.org", "rndc reload example.org")]
    [InlineData("cd /srv/site; caddy validate && caddy reload", "cd /srv/site && caddy reload")]
    [InlineData("sudo -u postgres /usr/lib/postgresql/16/bin/pg_ctl reload -D /db", "/usr/lib/postgresql/16/bin/pg_ctl reload -D /db (as postgres)")]
    [InlineData("psql -c 'SELECT pg_reload_conf()'", "psql -c 'SELECT pg_reload_conf()'")]
    [InlineData("supervisorctl reread && supervisorctl update", "supervisorctl reread, supervisorctl update")]
    [InlineData("kill -HUP $(cat /run/app.pid)", "kill -HUP $(cat /run/app.pid)")]
    [InlineData("pkill -HUP rsyslogd", "pkill -HUP rsyslogd")]
    [InlineData("docker exec web nginx -s reload", "docker exec web nginx -s reload")]
    [InlineData("/etc/init.d/nginx reload", "/etc/init.d/nginx reload")]
    [InlineData("sudo sh -c 'nginx -s reload'", "nginx -s reload (as root)")]
    [InlineData("haproxy -c -f /etc/haproxy/haproxy.cfg", "")]
    [InlineData("nginx -s stop", null)]
    [InlineData("nginx -s reload -g 'pid /run/other.pid;'", null)]
    [InlineData("/home/web/nginx -s reload", null)]
    [InlineData("kill -HUP 4711", null)]
    [InlineData("kill -USR2 $(cat /run/app.pid)", null)]
    [InlineData("pkill -HUP sshd", null)]
    [InlineData("cd $(mktemp -d); caddy reload", null)]
    [InlineData("sysctl -p", null)]
    public void Read_EditAndReload_KeepsItsUndoIfTheReloadCanBeRepeated(string reload, string? expected)
    {
        var effects = HostCommandAnalyzer.AnalyzeWithTrees(CreateStep($"sed -i s/a/b/ /etc/app.conf; {reload}"));

        var repeated = effects.Operations.Where(operation => operation.IsReloadCommand).Select(operation => operation.Target);
        (effects.Problem is null ? string.Join(", ", repeated) : null).ShouldBe(expected, effects.Problem);
    }

    [Theory]
    [InlineData("sed -i s/^BUCKET=.*/BUCKET=x/ /etc/app.env", true)]
    [InlineData("sudo sed -i -e s/[a-z]*/b/ -e s/c/d/ /etc/app/*.conf && sudo systemctl reload app", true)]
    [InlineData("sed -i 's/^BUCKET=.*/BUCKET=x/' /etc/app.env", false)]
    [InlineData("sed -i s/a.*/b/ /etc/app.env && /opt/migrate", false)]
    [InlineData("cp /a /b/*/", false)]
    public void ExplainMissingUndo_AdvisesQuotes_OnlyIfTheyWouldGiveAnUndo(string text, bool expected) =>
        (HostCommandAnalyzer.ExplainMissingUndo(CreateStep(text)) == HostCommandAnalyzer.QuotingAdvice).ShouldBe(expected);

    [Fact]
    public void Read_SameTextAsAnotherUserOrElsewhere_GetsItsOwnOperations()
    {
        var step = CreateStep("touch a ~/b");

        var first = HostCommandAnalyzer.ListKnownOperations(step with { WorkingDirectory = "/srv" });
        var second = HostCommandAnalyzer.ListKnownOperations(step with { WorkingDirectory = "/opt", Become = "web" });

        first.Select(operation => operation.Target).ShouldBe(["/srv/a", "~/b"]);
        second.Select(operation => operation.Target).ShouldBe(["/opt/a", "~web/b"]);
    }

    [Fact]
    public void Read_CopyOfAnEarlierCommand_IsNotReadAgain()
    {
        var first = HostCommandAnalyzer.ReadMatches(CreateStep("rm /once/*").Command);

        HostCommandAnalyzer.ReadMatches(CreateStep("rm /once/*").Command).ShouldBeSameAs(first);
    }

    [Fact]
    public void Cache_BeyondItsWeight_DropsTheOldestValues()
    {
        var cache = new RecentValueCache<int, string>(maxWeight: 2);

        foreach (var key in Enumerable.Range(1, 5))
            cache.Add(key, "light", weight: 1);
        cache.Add(6, "heavy", weight: 3);

        Enumerable.Range(1, 6).Where(key => cache.Find(key) is not null).ShouldBe([3, 4, 5]);
    }

    [Theory]
    [InlineData("sudo systemctl stop web.service", true)]
    [InlineData("systemctl disable --now web", true)]
    [InlineData("sudo sh -c 'service web stop'", true)]
    [InlineData("systemctl stop --no-block web", true)]
    [InlineData("sudo /etc/init.d/web stop", true)]
    [InlineData("systemctl stop db && systemctl restart web", false)]
    [InlineData("echo stop web; ./deploy", false)]
    public void MayStop_Command_FindsOnlyStopsOfTheService(string text, bool expected) =>
        ServiceStopAnalyzer.MayStop(CreateStep(text), "web").ShouldBe(expected);

    [Theory]
    [InlineData(0, 1)]
    [InlineData(11, 2)]
    [InlineData(12, 3)]
    public void ReadMatches_StoredProbe_NumbersOnlyTheCallsOfItsPrograms(int level, int calls)
    {
        var command = CreateStep("git -C /a reset --hard v1; git -C /b pull; rm /c/*").Command;

        HostCommandAnalyzer.ReadMatches(new PlannedProbe { Command = command, Level = level }).Calls.Length.ShouldBe(calls);
    }

    private static PlannedStep CreateStep(string text) => new()
    {
        Number = 1,
        Name = "",
        Phase = StepPhase.Main,
        Command = new() { Argv = [text], Shell = true },
        Connector = "ssh",
        Hosts = [new() { Name = "web", Address = "web", User = "deploy", KeyCredential = "", HostKeys = [] }],
        WorkingDirectory = "/work",
        SandboxProfile = "",
        Decision = new() { Verdict = Verdict.Allow, Reason = "", Revision = "" },
        Digest = "",
    };
}
