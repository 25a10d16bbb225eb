namespace Cavra.Actors.SystemTests.Approvals;

/// <summary>Deploys a release to a checkout that has local edits, commits, ignored files or a submodule.</summary>
internal sealed class GitScenario : HostScenario
{
    private const string Origin = $"{Folder}.origin";
    private const string TrackIgnoredFile = "echo db=localhost >.env";
    private const string BreakRelease = "echo broken >version";

    private const string RewindRemote = $"git pull -q; git config pull.rebase true; git -C {Origin} reset -q --hard HEAD~";

    // With a fixed time, a site and its twin have the same commits.
    private const string FixTime = "export GIT_AUTHOR_DATE='1700000000 +0000' GIT_COMMITTER_DATE='1700000000 +0000'";

    // A commit that the job itself makes is described by its tree. The release is the newest commit from the remote.
    private const string ReadCheckout = """
        printf '%s\tcommit\t' "$PWD"; git log -1 --format='%ct %h %t' | awk '{ print $1 == 1700000000 ? $2 : "new, with the tree " $3 }'
        printf '%s\trelease\t%s\n' "$PWD" "$(git log -1 --topo-order --grep=^Release --format=%h)"
        printf '%s\t~branch\t%s\n' "$PWD" "$(git branch --show-current)"
        git status --porcelain --no-renames | awk '{ printf "%s/%s\t~status\t%s\n", ENVIRON["PWD"], substr($0, 4), substr($0, 1, 2) }'
        git stash list --format='%gs' | awk '/mine/ { printf "%s\t~stash\t%s\n", ENVIRON["PWD"], $0 }'
        [ ! -e theme/.git ] || printf '%s/theme\tcommit\t%s\n' "$PWD" "$(git -C theme rev-parse --short HEAD)"
        """;

    internal GitScenario(int seed)
        : base(seed)
    {
        var hasSubmodule = HasChance(20);
        List<string> release = [.. PickSome(1, 2, TrackIgnoredFile, "sed -i s/port=80/port=81/ app.conf", "git rm -q old.txt", "echo ours >notes")];
        if (HasChance(25))
            release.Add(BreakRelease);
        List<string> edits = [.. PickSome(
            0, 2, "sed -i s/port=80/port=8080/ app.conf", "sed -i s/workers=2/workers=8/ app.conf", "echo local >>README", "echo mine >notes",
            "echo staged >>README; git add README", "echo fix >hotfix; git add hotfix; git commit -qm Hotfix hotfix")];
        if (!hasSubmodule && !release.Contains(BreakRelease) && HasChance(15))
            edits.Insert(0, RewindRemote);
        if (HasChance(8))
            edits.Add("printf '#!/bin/sh\\necho built >build.log\\n' >.git/hooks/post-merge; chmod +x .git/hooks/post-merge");
        AddSetup(release, edits, hasSubmodule);
        var deploy = Pick(
            "git pull", "git pull", "git pull --ff-only", "git pull --autostash", "git pull --rebase --autostash",
            "git fetch && git reset --hard origin/main", "git fetch --tags && git checkout v2");
        if (hasSubmodule && HasChance(70))
            deploy = "git pull --recurse-submodules";
        Lines.AddRange(Pick<string[]>([deploy], [deploy, Restart], [deploy, Restart], [$"{deploy} && {Restart}"]));
        var extra = HasChance(35) ? Pick("echo deployed >>deploy.log", FailingCopy, $"{Migrate} 0", $"{Migrate} 1") : null;
        if (extra is not null)
            InsertAnywhere(extra);
        if (HasChance(25))
            EarlyWrite = Pick($"{FixTime}; cd {Origin}; echo 3 >version; git commit -qam 'Release 3'", "echo early >>README", "echo cache=on >>.env");
        if (HasChance(35))
            LateWrite = Pick("echo later >>README", "echo b >theirs", "echo later=1 >>app.conf", "echo later=1 >>.env");
        PickCaller(canRequireRollback: extra?.StartsWith(Migrate, StringComparison.Ordinal) != true);

        var isPlainPull = deploy == "git pull" && edits.Count == 0 && (extra ?? EarlyWrite ?? LateWrite) is null && LineFields["rollback"] is null;
        if (isPlainPull && release.Contains(TrackIgnoredFile) && !release.Contains(BreakRelease))
            Situations.Add(Situation.PullOverwritesIgnoredFile);
        if (isPlainPull && release.Contains(BreakRelease) && !release.Contains(TrackIgnoredFile) && Lines[^1] == Restart)
            Situations.Add(Situation.RestartFailsAfterPull);
    }

    internal override string Kind => "git";

    internal override Task<string> ReadStateAsync(ScenarioTargets targets, string site) =>
        RunAsync(targets, site, $"export GIT_OPTIONAL_LOCKS=0\n{ReadFiles}\n{ReadCheckout}\n{ReadService}");

    private void AddSetup(List<string> release, List<string> edits, bool hasSubmodule)
    {
        Setup.Add($"""
            {FixTime}; git init -q {Origin}; cd {Origin}
            echo 1 >version; echo about >README; echo old >old.txt; printf '.env\n*.log\n' >.gitignore
            printf 'port=80\na=1\nb=2\nc=3\nworkers=2\n' >app.conf
            """);
        if (hasSubmodule)
            Setup.Add("git submodule -q add /home/deploy/theme; git -C theme checkout -q HEAD~");
        Setup.Add($"git add .; git commit -qm 'Release 1'; git clone -q --recurse-submodules {Origin} {Folder}; echo 2 >version");
        Setup.AddRange(release);
        if (hasSubmodule)
            Setup.Add("git -C theme checkout -q main");
        Setup.Add($"git add -f .; git commit -qm 'Release 2'; git tag v2; cd {Folder}");
        Setup.Add($"echo db=production >.env; chmod {Pick("600", "644")} .env; echo started >app.log");
        if (HasChance(20))
            Setup.Add("echo idea >>README; git stash -q -m mine");
        Setup.AddRange(edits);
        if (HasChance(65))
            Setup.Add("git fetch -q");
        Setup.Add(Restart);
    }
}
