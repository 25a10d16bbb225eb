using Cavra.Actors.Sessions;
using Cavra.Actors.Testing.Ssh;
using Cavra.Actors.WorkerAgent.Tests.Sandbox;
using static Cavra.Actors.WorkerAgent.Tests.HostChanges.GitSite;

namespace Cavra.Actors.WorkerAgent.Tests.HostChanges;

/// <summary>Compares previews and rollbacks of git with plain git on a real host. <c>CAVRA_GIT_DIFFERENTIAL=COUNT:SEED</c> runs more.</summary>
[Trait("Tier", "Slow")]
public sealed class GitCheckoutTests(SandboxFixture sandbox, ChangeHostsFixture fixture)
    : IClassFixture<SandboxFixture>, IClassFixture<ChangeHostsFixture>
{
    private static readonly string[] Preparations =
    [
        "true", "git fetch -q --tags", "echo mine >>settings", "echo mine >notes", "echo mine >>settings; git add settings", "git checkout -q v1",
        "echo mine >own; git add own; git commit -qm Own", "echo mine >version", "git checkout -q stable",
        "echo mine >.env; chmod 600 .env", "mkdir -m 700 keys; echo mine >keys/api", "mkdir -p uploads/a; echo mine >uploads/a/b", "rm version",
        "echo staged >version; git add version; echo mine >version", "echo mine >version; git commit -qam Mine", "chmod 600 version",
        "git config rebase.autoStash true; git config merge.autoStash true", "echo mine >settings; git update-index --assume-unchanged settings",
    ];

    private static readonly string[] Commands =
    [
        "git pull --no-rebase --no-edit", "git pull --ff-only origin main", "git pull --rebase --autostash origin next",
        "git fetch --tags && git checkout v2", "git fetch && git switch next", "git checkout main && git pull --ff-only",
        "git fetch origin && git checkout -B stable origin/next", "git fetch && git switch --detach origin/main", "git checkout -b hotfix",
        "git pull --ff-only origin main && sed -i s/2/9/ version settings", "git pull --no-rebase --no-edit --autostash",
        "git fetch && git reset --hard origin/next", "git fetch && git checkout -f v2", "git fetch && git reset --hard FETCH_HEAD",
    ];

    private static readonly string DefaultSetting = NightlyRun.IsActive ? "100:1" : "14:1";

    private readonly GitSite _site = new(sandbox, fixture);

    [SshHostsFact]
    public async Task GeneratedDeployments_WithLocalEdits_MatchPlainGitAndAreRolledBack()
    {
        var settings = Array.ConvertAll((Environment.GetEnvironmentVariable("CAVRA_GIT_DIFFERENTIAL") ?? DefaultSetting).Split(':'), int.Parse);
        var changed = 0;
        foreach (var seed in Enumerable.Range(settings[1], settings[0]))
        {
            var random = new Random(seed);
            var preparation = $"set +e; {string.Join("; ", random.GetItems(Preparations, 3).Distinct())}";
            var command = Commands[seed % Commands.Length];
            var context = $"Seed {seed}: {preparation}; {command}";
            await using var plain = await _site.StartAsync(preparation, command, "irreversible: true");
            await using var rig = await _site.StartAsync(preparation, command, "preview: auto, rollback: auto");
            var original = await RunAsync(rig, DescribeState);
            var expected = await plain.RunAsync(1);

            (await rig.RunAsync(1)).Detail.ShouldBeNull(context);
            var target = rig.Matches.Lists.LastOrDefault(list => list.Enforcement == MatchEnforcement.Compared)?.Entries[0].Key;
            var result = await rig.RunAsync(2);

            var state = await RunAsync(rig, DescribeState);
            (state, result.ExitCode).ShouldBe((await RunAsync(plain, DescribeState), expected.ExitCode), $"{context}\n{rig.Output}");
            if (result.ExitCode == 0 && target is not null)
                await RunAsync(rig, $"git -C app merge-base --is-ancestor {target} HEAD");
            (await rig.RollBackAsync(2)).Outcome.ShouldBe(StepOutcome.Succeeded, $"{context}\n{rig.Output}");
            (await RunAsync(rig, DescribeState)).ShouldBe(original, $"{context}\n{rig.Output}");
            changed += state == original ? 0 : 1;
        }

        changed.ShouldBeGreaterThan(settings[0] / 2);
    }

    [SshHostsTheory]
    [InlineData("echo mine >version", "version was changed")]
    [InlineData("echo mine >'old name'", "old name was changed")]
    [InlineData("echo mine >own; git add own; git commit -qm Own", "local commit")]
    [InlineData("git config filter.x.clean cat; echo mine >version", "version was changed")]
    [InlineData("git merge -q --no-ff --no-commit origin/next", "merge or rebase is in progress")]
    public async Task Rollback_ThatWouldLoseAnotherWritersWork_ChangesNothing(string work, string reason)
    {
        await using var rig = await _site.StartAsync("true", "git pull", "rollback: auto");
        await rig.RunAsync(1);
        await EditAsync(rig, work);
        var state = await RunAsync(rig, DescribeState);

        var rollback = await rig.RollBackAsync(1);

        rollback.Detail.ShouldNotBeNull().ShouldContain(reason);
        (await RunAsync(rig, DescribeState)).ShouldBe(state);
    }

    [SshHostsFact]
    public async Task Rollback_OfTwoPullsWithACommitBetweenThem_KeepsTheCommit()
    {
        await using var rig = await _site.StartAsync("true", "git pull", "rollback: auto");
        rig.Plan(null, HostChangeRig.FormatStep("git -C @/app pull"), HostChangeRig.FormatStep("git -C @/app pull --rebase origin next"));
        await rig.RunAsync(1);
        await EditAsync(rig, "echo mine >own; git add own; git commit -qm Own");
        await rig.RunAsync(2);

        (await rig.RollBackAsync(2)).Detail.ShouldBeNull();
        (await rig.RollBackAsync(1)).Detail.ShouldNotBeNull().ShouldContain("local commit");
    }

    [SshHostsTheory]
    [InlineData("git -C ../source tag 20270103 next", "git fetch --tags && git checkout 20270103", "next")]
    [InlineData("git -C ../source branch version next", "git fetch && git switch version", "next")]
    [InlineData("git tag main", "git pull", "main")]
    public async Task Preview_AmbiguousName_ShowsTheCommitThatGitChecksOut(string preparation, string command, string branch)
    {
        await using var rig = await _site.StartAsync(preparation, command, "preview: auto, irreversible: true");

        await rig.RunAsync(1);

        rig.Matches.Lists.Single().Entries[0].Key.ShouldBe((await RunAsync(rig, $"git -C source rev-parse {branch}")).Trim());
    }

    [SshHostsTheory]
    [InlineData("echo mine >.env; git fetch -q", "git pull", "Replaces the local file: .env")]
    [InlineData("echo mine >settings", "git fetch && git reset --hard origin/main", "Discards the local changes to: settings")]
    [InlineData("echo mine >version; git fetch -q", "git pull --autostash", "conflict with ... version")]
    [InlineData("printf '#!/bin/sh\\nmake\\n' >.git/hooks/post-merge; chmod +x .git/hooks/post-merge", "git pull", "post-merge ... unknown")]
    [InlineData("git remote set-url origin ssh://127.0.0.1:1/shop", "git pull", "does not answer ... unknown")]
    [InlineData("git pull -q; git config pull.rebase true; git -C ../source reset -q --hard v1", "git pull", "dropped commits ... unknown")]
    [InlineData("git fetch -q; git -C ../source merge -q next", "git fetch origin stable && git checkout origin/main", "+ ... Two")]
    public async Task Preview_UntidyCheckout_SaysWhatHappensOrThatItIsUnknown(string preparation, string command, string statement)
    {
        await using var rig = await _site.StartAsync(preparation, command, "preview: auto, irreversible: true");

        await rig.RunAsync(1);

        rig.Output.ShouldMention(statement);
        rig.Output.ShouldNotContain("already contains");
    }

    [SshHostsFact]
    public async Task Preview_LocalFilesThatGitLeavesAlone_HasNoWarning()
    {
        const string Untidy = "git fetch -q; mkdir vendor; echo mine | tee vendor/a notes >>settings";
        await using var rig = await _site.StartAsync(Untidy, "git pull", "preview: auto, rollback: auto");

        await rig.RunAsync(1);

        rig.Output.ShouldContain("M version");
        rig.Output.ShouldNotMatch("(?i)unknown|local|warning");
    }

    [SshHostsFact]
    public async Task Rollback_AfterAnotherDeployment_IsAConflict()
    {
        await using var rig = await _site.StartAsync("true", "git pull", "rollback: auto");
        var original = await RunAsync(rig, DescribeState);
        await rig.RunAsync(1);
        await EditAsync(rig, "git merge -q origin/next");

        var conflict = await rig.RollBackAsync(1);
        rig.Output.ShouldMention("was moved to ... Three");
        await rig.RollBackAsync(1, conflict.Outputs[0].Value);

        (await RunAsync(rig, DescribeState)).ShouldBe(original);
    }

    [SshHostsTheory]
    [InlineData("git pull", "true", true)]
    [InlineData("git reset --hard origin/main", "true", true)]
    [InlineData("git checkout version", "true", false)]
    [InlineData("git pull", "git remote set-url origin ssh://127.0.0.1:1/shop", false)]
    [InlineData("git checkout v2", "git remote set-url origin 'ext::../trap'; git config remote.origin.promisor true", false)]
    public async Task Preview_RepositoryThatConfiguresPrograms_RunsNoneAndChangesNothing(string command, string remote, bool isExact)
    {
        const string Traps = """
            printf '#!/bin/sh\ntouch @/sprung\n' >../trap; chmod +x ../trap; echo '* filter=x diff=x' >.git/info/attributes; touch version
            for key in core.fsmonitor core.sshCommand core.askPass core.pager credential.helper gpg.program diff.external diff.x.textconv \
              filter.x.clean remote.origin.uploadpack core.alternateRefsCommand; do git config "$key" @/trap; done
            git config log.showSignature true; git config protocol.ext.allow always
            for hook in post-index-change reference-transaction pre-auto-gc; do cp ../trap ".git/hooks/$hook"; done
            """;
        const string ListFiles = "find . -type f -exec cksum {} + | sort";
        await using var rig = await _site.StartAsync($"git fetch -q --no-tags; {remote}\n{Traps}", command, "preview: auto, irreversible: true");
        var files = await RunAsync(rig, ListFiles);

        (await rig.RunAsync(1)).Detail.ShouldBeNull();

        (await RunAsync(rig, ListFiles)).ShouldBe(files);
        rig.Matches.Lists.Any(list => list.Enforcement == MatchEnforcement.Compared).ShouldBe(isExact, rig.Output);
    }
}
