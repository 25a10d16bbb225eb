using Cavra.Actors.WorkerAgent.Tests.Sandbox;

namespace Cavra.Actors.WorkerAgent.Tests.HostChanges;

/// <summary>Sets up a remote, <c>source</c>, and its clone, <c>app</c>, on a real host.</summary>
internal sealed class GitSite(SandboxFixture sandbox, ChangeHostsFixture fixture)
{
    public const string DescribeState = """
        cd app; git rev-parse --abbrev-ref HEAD; git for-each-ref --format='%(tree)' refs/heads/main refs/heads/stable; git status -s --ignored
        git stash list --format=%gs; git ls-files -v; git ls-files -s; ls .git | sed -n '/MERGE_HEAD\|rebase/p'; git submodule status | cut -c -41
        find . -name .git -prune -o -mindepth 1 -printf '%p %y %m %U %l\n' | sort; find . -name .git -prune -o -type f -exec cksum {} + | sort
        """;

    /// <summary>The second release starts to track <c>.env</c> and <c>keys/api</c>, and the third makes <c>uploads</c> a link.</summary>
    private const string Repositories = """
        git init -qb main source; cd source; echo 1 | tee version 'old name' >settings; ln -s version link
        printf '%s\n' .env keys uploads vendor >.gitignore; git add .; git commit -qm One; git tag v1
        git branch stable; git clone -q . ../app; git -C ../app remote set-url origin ../source; git -C ../app branch -qt stable origin/stable
        echo 2 >version; git mv 'old name' größe; chmod +x größe; echo 'old name' >>.gitignore; mkdir keys; echo sample | tee .env >keys/api
        git add -f .; git commit -qm Two; git tag -am v2 v2
        git checkout -qb next; mkdir lib; echo 3 | tee version >lib/new; rm link; ln -s lib uploads; git add -f .; git commit -qm Three
        git checkout -q main; cd ../app; git config user.name a; git config user.email a
        """;

    /// <summary>Fixed dates give two folders the same commits.</summary>
    public static Task<string> RunAsync(HostChangeRig rig, string script) => rig.ShellAsync($"""
        export GIT_AUTHOR_DATE='2020-01-01 00:00 +0000' GIT_COMMITTER_DATE='2020-01-01 00:00 +0000' GIT_OPTIONAL_LOCKS=0 LC_ALL=C; umask 022
        alias git="git -c 'safe.directory=*' -c user.name=a -c user.email=a -c protocol.file.allow=always"
        {script}
        """);

    /// <summary>Runs the script in the clone, as another writer would.</summary>
    public static Task EditAsync(HostChangeRig rig, string script) => RunAsync(rig, $"cd app; {script}; chown -hR {ChangeHostsFixture.DeployId} .");

    public async Task<HostChangeRig> StartAsync(string preparation, string command, string fields = "rollback: auto")
    {
        var rig = new HostChangeRig(sandbox, await fixture.GetHostsAsync(), "gnu");
        await RunAsync(rig, $"{Repositories}\n{preparation}\nchown -hR {ChangeHostsFixture.DeployId} ..");
        rig.Plan(null, $"{{command: {JsonSerializer.Serialize($"umask 022; cd @/app; {command}")}, {fields}}}").ShouldBeNull();
        return rig;
    }
}
