using System.Diagnostics;
using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.Hosts.Commands;
using Cavra.Actors.Hosts.FileEdits;
using Cavra.Actors.Policy.Pages;
using Cavra.Actors.Runbooks.Loading;
using Cavra.Actors.Runbooks.Model;

namespace Cavra.Actors.Policy.Tests.Pages;

/// <summary>Tests that a draft's commands mean on another day what they meant in the investigation.</summary>
public sealed class DraftShellTests
{
    [Theory]
    [InlineData("sudo truncate -s 0 /proc/<pid>/fd/3")]
    [InlineData("cat '/proc/<pid>/task/<pid2>/stack'")]
    [InlineData("sudo kill -9 <pid> <pid2> 2>/dev/null; sleep 30")]
    [InlineData("kill -s 15 -- -<pid>")]
    [InlineData("ps -o pid,cmd -p <pid>,<pid2> | head -n 20")]
    [InlineData("timeout 10 strace -s 200 -fp<pid>")]
    [InlineData("renice -n 10 -p <pid>")]
    [InlineData("renice 10 <pid>")]
    [InlineData("taskset -pc 3 <pid>")]
    [InlineData("prlimit --pid=<pid> --nofile=4096")]
    [InlineData("journalctl _PID=<pid> -n 50")]
    [InlineData("pkill -P <pid>")]
    [InlineData("jstat -gc <pid> 1000 5")]
    [InlineData("for p in <pid> <pid2>; do kill \"$p\"; done")]
    [InlineData("echo <pid> | xargs kill")]
    [InlineData("sudo sh -c ': > /proc/<pid>/fd/3'")]
    [InlineData("[[ -d /proc/<pid> ]] && echo $'a\\tb' '/proc/<pid>'")]
    [InlineData("psql -p 5432 -c 'select pg_terminate_backend(<pid>)'")]
    [InlineData("mysql -e 'KILL <pid>'")]
    [InlineData("kill -HUP 1; cat /proc/1/status; mkdir -p 2024; nc -p 22 db; systemctl status -n 50 web; timeout -s KILL 20 true")]
    public void GenerateMarkdown_ProcessIds_BecomePlaceholders(string expected)
    {
        var typed = expected.Replace("<pid>", "645", StringComparison.Ordinal).Replace("<pid2>", "77", StringComparison.Ordinal);

        var (page, _) = Generate(new DraftCommand(typed, ["web-1"]) { NoRollbackReason = "none" });

        page.ShouldContain($"\n{expected}\n");
        page.ShouldNotContain("645");
    }

    [Fact]
    public void GenerateMarkdown_ProcessIdInSeveralCommands_UsesOnePlaceholder()
    {
        var (page, _) = Generate(
            new("pgrep app", ["web-1"]) { Output = "645\n" },
            new("systemctl status 645", ["web-1"]),
            new("kill -STOP '645'", ["web-1"]) { Rollback = "kill -CONT '645'" },
            new("select pg_cancel_backend(812)", []) { Database = "shop", NoRollbackReason = "none" });

        string[] commands = ["systemctl status <number>", "kill -STOP '<number>'", "kill -CONT '<number>'", "select pg_cancel_backend(<pid>)"];
        commands.ShouldBeSubsetOf(page.Split('\n'));
    }

    [Theory]
    [InlineData("ls /a &>/dev/null && rm /b", "touch /b", true)]
    [InlineData("ls /a && rm /b", "cp /b{.bak,}", true)]
    [InlineData(@"echo 'a\nb' > /b", "rm /b", true)]
    [InlineData("ls /a && rm /b", "touch /b", false)]
    public void GenerateMarkdown_CommandThatDependsOnBash_KeepsBash(string text, string rollback, bool isBash)
    {
        var (page, runbook) = Generate(new DraftCommand(text, ["web-1"]) { Rollback = rollback });

        page.Contains("```bash", StringComparison.Ordinal).ShouldBe(isBash);
        runbook.Steps[^1].Command.Argv[0].ShouldBe(DefaultShell.Apply(text));
    }

    [Fact]
    public void GenerateMarkdown_BraceExpansion_KeepsTheAutomaticRollback()
    {
        var step = Generate(new DraftCommand("cp /etc/app.conf{,.bak}", ["web-1"])).Runbook.Steps[^1];

        step.Rollback!.IsAutomatic.ShouldBeTrue();
        HostCommandAnalyzer.CanRestoreEverything(step.Command, "/work").ShouldBeTrue();
    }

    [Fact]
    public void GenerateMarkdown_AfterConstantDirectories_EachStepHasItsOwn()
    {
        var (_, runbook) = Generate(
            CreateLine("cd /srv/shop", "/srv/shop"), CreateLine("cd cache", "/srv/shop/cache"), CreateLine("rm -f ./*.db", "/srv/shop/cache"),
            CreateLine("cd \"$(cat next)\"", "/srv/b"), CreateLine("cd logs", "/srv/b/logs"), CreateLine("ls", "/srv/b/logs"));

        runbook.Steps.Select(step => step.Cwd).ShouldBe(["/work", "/srv/shop", "/srv/shop/cache", "/srv/shop/cache", "/work", "/work"]);
        runbook.Steps[2].Name.ShouldBe("rm -f ./*.db");

        static DraftCommand CreateLine(string text, string directory) =>
            new(text, ["web-1"]) { Shell = new() { Scope = "a", Directory = directory }, NoRollbackReason = "none" };
    }

    [Theory]
    [InlineData("a\nport 1\nport 1\nz\n", "a\nport 1\nport 2\nz\n")]
    [InlineData("a\nb\nc\n", "first\na\nc\nlast\n")]
    [InlineData("a\n<Host>\n", "a\n<Host x>\n\t{{name}} & \\1 | 'q' $HOME\n\n")]
    [InlineData(null, "<new>\n%s \\n\n")]
    public async Task Edit_BecomesAScriptThatMakesTheSameChangeOnce(string? before, string after)
    {
        var folder = Directory.CreateTempSubdirectory("cavra-draft-");
        var file = Path.Combine(folder.FullName, "app.conf");
        if (before is not null) await File.WriteAllTextAsync(file, before);
        var edit = new FileEditCommand(FileEditAction.Edit, EditedKind.File, file) { Version = before is null ? "new" : "0123456789abcdef" };
        edit = new OpenedFile(edit, before ?? "") { IsPublic = true }.CreateEdit(after);

        var step = Generate(new DraftCommand(DraftEditScript.Build(edit), ["web-1"])).Runbook.Steps.ShouldHaveSingleItem();

        step.Rollback!.IsAutomatic.ShouldBeTrue();
        (await RunAsync()).ShouldBe(0);
        (await RunAsync()).ShouldNotBe(0);
        (await File.ReadAllTextAsync(file)).ShouldBe(after);
        folder.Delete(recursive: true);

        async Task<int> RunAsync()
        {
            using var shell = Process.Start("/bin/sh", ["-c", step.Command.Argv[0]]);
            await shell.WaitForExitAsync();
            return shell.ExitCode;
        }
    }

    private static (string Page, Runbook Runbook) Generate(params DraftCommand[] commands)
    {
        var page = RunbookDraftGenerator.GenerateMarkdown(new("rb-a", "Slow", "dev", commands));
        var loaded = RunbookLoader.Load(page, RunbookFormat.Markdown);
        return (page, loaded.Runbook.ShouldNotBeNull(string.Join('\n', loaded.Problems) + page));
    }
}
