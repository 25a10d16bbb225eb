namespace Cavra.Actors.Deploy.Packages;

/// <summary>Tests a release's checksums, signature and notes (docs/guides/releases.md).</summary>
public sealed class ReleaseTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("cavra-release-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task SignedRelease_GuideVerifyCommands_FailOnlyAfterFileChanges()
    {
        var guide = await File.ReadAllTextAsync(Path.Combine(DeployFiles.RepositoryRoot, "docs/guides/releases.md"));
        var verify = guide.Split("```sh\n").Single(b => b.Contains("-Y verify", StringComparison.Ordinal)).Split("```")[0];
        await File.WriteAllTextAsync(Path.Combine(_folder, "verify"), "set -e\n" + verify);
        var script = $"""
            set -e
            ssh-keygen -q -t ed25519 -N '' -f release
            CAVRA_HOME='{DeployFiles.RepositoryRoot}' '{DeployFiles.GetPath("packages/build")}' --output . --only notes --sign release --version 1.4.0
            mv release.pub cavra.pub
            bash verify
            echo more >>cavra-1.4.0.md
            if bash verify; then exit 1; fi
            sha256sum cavra-1.4.0.md >cavra-1.4.0.sha256
            if bash verify; then exit 1; fi
            """;

        var (code, output) = await new IsolatedShell(_folder).RunCommandAsync(script);

        code.ShouldBe(0, output);
        output.ShouldContain("cavra-1.4.0.md: OK");
        output.ShouldContain("cavra-1.4.0.md: FAILED");
        output.ShouldContain("Could not verify signature");
    }

    [Fact]
    public async Task Package_SecondBuildInFolder_MergesChecksumsAndRemovesStaleSignature()
    {
        var script = $$"""
            set -e
            package() { CAVRA_HOME='{{DeployFiles.RepositoryRoot}}' '{{DeployFiles.GetPath("packages/build")}}' --output . --version 1.4.0 "$@"; }
            ssh-keygen -q -t ed25519 -N '' -f release
            package --only notes --sign release
            package --only chart
            package --only chart
            sha256sum --check cavra-1.4.0.sha256
            """;

        var (code, output) = await new IsolatedShell(_folder).RunCommandAsync(script);

        code.ShouldBe(0, output);
        (await File.ReadAllLinesAsync(Path.Combine(_folder, "cavra-1.4.0.sha256"))).Select(line => line.Split("  ")[1])
            .ShouldBe(["cavra-1.4.0.md", "cavra-1.4.0.tgz"]);
        File.Exists(Path.Combine(_folder, "cavra-1.4.0.sha256.sig")).ShouldBeFalse();
        output.ShouldContain("pass --sign");
    }

    [Fact]
    public async Task ReleaseNotes_SinceLastTag_ListChangesByScope()
    {
        var script = $$"""
            set -e
            export GIT_AUTHOR_NAME=ann GIT_AUTHOR_EMAIL=ann@example GIT_COMMITTER_NAME=ann GIT_COMMITTER_EMAIL=ann@example
            mkdir -p tree/deploy/packages tree/docs/guides
            cp '{{DeployFiles.GetPath("packages/notes")}}' tree/deploy/packages/
            cp '{{DeployFiles.RepositoryRoot}}/docs/guides/upgrades.md' tree/docs/guides/
            cd tree
            git init --quiet
            commit() { git add . && git commit --quiet --allow-empty --message "$1"; }
            commit "feat(cli): what was there before"
            git tag v1.3.0
            commit "fix(worker): a step ends in time"
            commit "feat(runs): runs can be compared"
            commit "test: more of them"
            commit "feat(api): hosts have pages"
            git tag v1.4.0
            deploy/packages/notes 1.4.0
            """;

        var (code, output) = await new IsolatedShell(_folder).RunCommandAsync(script);

        code.ShouldBe(0, output);
        output.ShouldStartWith("# Cavra Actors 1.4.0\n");
        output.ShouldContain("| The previous release | Upgrade one server at a time");
        output.ShouldContain("## New\n\n- **api**: hosts have pages\n- **runs**: runs can be compared\n\n## Fixed\n\n- **worker**: a step ends in time\n");
        output.ShouldNotContain("what was there before");
        output.ShouldNotContain("more of them");
    }
}
