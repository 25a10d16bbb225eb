using Cavra.Actors.SystemTests.Callers;
using Cavra.Actors.Testing;

namespace Cavra.Actors.SystemTests.Hosts;

/// <summary>Tests the preview and the offered undo of git deployments and downloads, in prod.</summary>
public sealed partial class GitDeploymentSystemTests(NginxHostFixture site) : HostSystemTestBase(site)
{
    private const string AsDeploy = "setpriv --reuid=deploy --regid=$(id -g deploy) --init-groups env HOME=/nonexistent";

    private string Deployment => $"/srv/{Ticket}";

    [Fact]
    public async Task GitPull_EveryCaller_ShowsTheCommits_AndItsUndoRestartsTheEarlierOne()
    {
        await CreateDeploymentAsync();
        var table = new CallerTable(Site.Installation, Site.Client, "hosts", "signed");
        var version = 1;
        long last = 0;
        foreach (var caller in table.MainCallers)
        {
            await ReleaseAsync(++version, "git -C app fetch -q");

            var (review, _, run) = await table.RunAsync(caller, $"git -C {Deployment}/app pull && sudo systemctl restart shop");

            review.ShouldMatch($@"(?s)from \w+ Release {version - 1} \(main\).*\+ \w+ Release {version}.*M version.*origin/main", caller);
            review.ShouldNotContain("no automatic undo");
            run["undoable_until"].ShouldNotBeNull(caller);
            last = (long)run["session_id"]!;
        }

        await Site.RunOnWebAsync($"echo mine >>{Deployment}/app/settings");
        await Site.ApproveAsync(await Site.UndoAsync(last), "completed");
        (await ReadDeploymentAsync()).ShouldBe($"{version - 1} {version - 1} M settings");
    }

    [Fact]
    public async Task GitPull_TargetMoves_AsksAgainBeforeTheFirstChange_AndAFailureRollsNothingBack()
    {
        await CreateDeploymentAsync();
        await ReleaseAsync(2);
        string[] lines = [$"touch {Deployment}/first", $"cd {Deployment}/app && git pull && sudo systemctl restart shop && sudo systemctl start absent"];
        var run = await StartChangeAsync("web-1", lines);
        await Site.WaitForAsync(run, "waiting_for_approval");
        (await Site.RunCliAsync("approvals", $"{run}")).ShouldContain("has not fetched");
        await ReleaseAsync(3);

        await Site.ApproveAsync(run, "waiting_for_approval");
        (await Site.RunOnWebAsync($"ls {Deployment}")).ShouldNotContain("first");
        await Site.ApproveAsync(run, "failed");

        (await ReadDeploymentAsync()).ShouldBe("3 3");
        await UndoAsync();
        (await ReadDeploymentAsync()).ShouldBe("1 1");
    }

    [Fact]
    public async Task GitCheckout_LaterEditInTheWay_IsAConflictThatItsApproverSees()
    {
        await CreateDeploymentAsync();
        await ReleaseAsync(2);
        string[] lines = [$"git -C {Deployment}/app fetch --tags", $"git -C {Deployment}/app checkout v2", "sudo systemctl restart shop"];
        var run = await ChangeAsync("web-1", lines);
        await Site.RunOnWebAsync($"echo mine >{Deployment}/app/version");

        var undo = await Site.UndoAsync(run);
        await Site.WaitForAsync(undo, "waiting_for_approval");
        var review = await Site.RunCliAsync("approvals", $"{undo}");
        await Site.ApproveAsync(undo, "completed");

        review.ShouldMention("version was changed ... restores it anyway");
        (await ReadDeploymentAsync()).ShouldBe("1 1");
    }

    [Fact]
    [CoveredBy(
        "GitLocalFileTests.Pull_ThatLeavesUnmergedFiles_FailsBeforeTheNextCommand",
        "GitLocalFileTests.Rollback_OfACommandThatReplacesLocalFiles_RestoresThem")]
    public async Task GitPull_ConflictingAutostashAndIgnoredFile_FailsBeforeTheRestart_AndItsUndoRestoresBoth()
    {
        await CreateDeploymentAsync();
        await RunAsDeployAsync("""
            echo sample >source/.env; echo size=2 >source/settings; cd app; git config user.name a; git config user.email a@b
            echo .env >.git/info/exclude; echo production >.env; chmod 600 .env; echo size=mine >settings
            """);
        await ReleaseAsync(2);

        await ChangeAsync("signed", [$"cd {Deployment}/app && git pull --autostash && sudo systemctl restart shop"], state: "failed");

        (await ReadDeploymentAsync()).ShouldBe("2 1 UU settings");
        await UndoAsync();
        (await ReadDeploymentAsync()).ShouldBe("1 1 M settings");
        (await RunAsDeployAsync("cd app; echo $(cat .env settings; stat -c '%a %U' .env; git stash list)")).Trim().ShouldBe("production size=mine 600 deploy");
    }

    [Fact]
    public async Task GitPull_EarlierReleaseNoLongerStarts_ItsUndoPutsTheNewOneAndItsLocalFilesBack()
    {
        await CreateDeploymentAsync();
        await RunAsDeployAsync("echo sample >source/.env; echo .env >app/.git/info/exclude; echo production >app/.env");
        await ReleaseAsync(2);
        var run = await ChangeAsync("web-1", [$"git -C {Deployment}/app pull && sudo systemctl restart shop"]);
        await RunAsDeployAsync("echo repaired >app/.env");
        await Site.RunOnWebAsync($"""
            printf '[Service]\nExecStartPre=/bin/grep -qx 2 /run/shop\n' >>/etc/systemd/system/shop.service; systemctl daemon-reload
            """);

        var undo = await Site.UndoAsync(run);
        await Site.ApproveAsync(undo, "paused");
        await Site.RunCliAsync("run", "cancel", $"{undo}", "--reason", "the data was migrated");

        (await ReadDeploymentAsync()).ShouldBe("2 2 M .env");
        (await RunAsDeployAsync("cat app/.env")).Trim().ShouldBe("repaired");
    }

    [Fact]
    public async Task GitPull_WorkerKilledInItsHook_CanStillBeUndone()
    {
        await CreateDeploymentAsync();
        await ReleaseAsync(2, $"mkfifo gate; printf '#!/bin/sh\\ncat {Deployment}/gate\\n' >app/.git/hooks/post-merge; chmod +x app/.git/hooks/*-merge");
        var run = await StartChangeAsync("web-1", [$"git -C {Deployment}/app pull"]);
        await Site.ApproveWithoutWaitingAsync(run);
        await new Poller(TimeSpan.FromMinutes(2), TimeSpan.FromMilliseconds(100)).UntilAsync(async () => await ReadDeploymentAsync() == "2 1");

        Site.Installation.WorkerProcesses["local-1"].Kill();
        await Site.Installation.WorkerProcesses["local-1"].WaitForExitAsync().WaitAsync(TimeSpan.FromMinutes(1));
        Site.Installation.StartWorker("local-1", "--policy", "team");
        await Site.WaitForAsync(run, "paused");
        await Site.RunOnWebAsync($"true 3<>{Deployment}/gate");
        await Site.RunCliAsync("run", "cancel", $"{run}", "--reason", "the worker was lost");

        (await ReadDeploymentAsync()).ShouldBe("2 1");
        await Site.ApproveAsync(await Site.UndoAsync(run), "completed");
        (await ReadDeploymentAsync()).ShouldBe("1 1");
    }

    [Theory]
    [NightlyData("git pull && /srv/check-settings", "check-settings")]
    [InlineData("git checkout version", "discards their local changes")]
    [NightlyData("curl -X POST -o answer localhost", "curl -X")]
    public async Task GitOrDownload_WithoutAnUndo_SaysWhyAndRuns(string command, string reason)
    {
        await CreateDeploymentAsync();
        var run = await StartChangeAsync("web-1", [$"cd {Deployment}/app; {command} || true"]);
        await Site.WaitForAsync(run, "waiting_for_approval");

        (await Site.RunCliAsync("approvals", $"{run}")).ShouldMention($"has no automatic undo ... {reason}");
        await Site.ApproveAsync(run, "completed");
    }

    [Fact]
    public async Task Download_ReplacesAFile_WhichOnlyARequestedUndoRestores()
    {
        var folder = await CreateJobFolderAsync("echo old | tee a >b");
        string[] lines = [$"cd {folder} && curl -fsSLo a http://localhost/ && sed -i s/768/1/ {folder}/a", $"sudo wget -q -O {folder}/b localhost && cp a/b c"];

        var run = await StartChangeAsync("signed", lines);
        await Site.WaitForAsync(run, "waiting_for_approval");
        (await Site.RunCliAsync("approvals", $"{run}")).ShouldMention("remote side is unknown");

        await Site.ApproveAsync(run, "failed");

        (await Site.RunOnWebAsync($"cd {folder} || exit; cat a b")).Trim().ShouldBe("worker_connections 1worker_connections 768");
        await UndoAsync();
        (await Site.RunOnWebAsync($"cd {folder} || exit; cat a b")).Trim().ShouldBe("old\nold");
    }

    /// <summary>Creates a remote, its clone <c>app</c>, and a service that copies the version with which it starts.</summary>
    private async Task CreateDeploymentAsync()
    {
        await CreateJobFolderAsync("true");
        await RunAsDeployAsync("git init -qb main source; echo size=1 >source/settings");
        await ReleaseAsync(1, "git clone -q source app");
        await Site.RunOnWebAsync($"""
            printf '[Service]\nExecStartPre=/bin/cp {Deployment}/app/version /run/shop\nExecStart=/bin/sleep infinity\n' >/etc/systemd/system/shop.service
            printf '[Unit]\nStartLimitIntervalSec=0\n' >>/etc/systemd/system/shop.service
            systemctl daemon-reload; systemctl restart shop
            """);
    }

    private Task<string> ReleaseAsync(int version, string next = "true") => RunAsDeployAsync($"""
        cd source; echo {version} >version; git add .; git -c user.name=a -c user.email=a@b commit -qm 'Release {version}'; git tag v{version}; cd ..
        {next}
        """);

    /// <summary>Returns the version on disk, the running one and the local changes.</summary>
    private async Task<string> ReadDeploymentAsync() => (await RunAsDeployAsync("echo $(cat app/version /run/shop; git -C app status -s)")).Trim();

    private Task<string> RunAsDeployAsync(string script) => Site.RunOnWebAsync($"cd {Deployment} && {AsDeploy} sh -es <<'SCRIPT'\n{script}\nSCRIPT");
}
