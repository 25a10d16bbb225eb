namespace Cavra.Actors.Deploy.Packages;

/// <summary>Tests a release's checksums, signature and notes (docs/internals/releases.md).</summary>
public sealed class ReleaseTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("cavra-release-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task SignedRelease_GuideVerifyCommands_FailOnlyAfterFileChanges()
    {
        var guide = await File.ReadAllTextAsync(Path.Combine(DeployFiles.RepositoryRoot, "docs/guides/install.md"));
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

    [Theory]
    [InlineData("", false)]
    [InlineData("v1.2.0", true)]
    public async Task ReleaseNotes_SinceTag_ListLaterChangelogSections(string since, bool includesSkippedRelease)
    {
        var script = $$"""
            set -e
            export GIT_AUTHOR_NAME=ann GIT_AUTHOR_EMAIL=ann@example GIT_COMMITTER_NAME=ann GIT_COMMITTER_EMAIL=ann@example
            mkdir -p tree/deploy/packages tree/docs/guides
            cp '{{DeployFiles.GetPath("packages/notes")}}' tree/deploy/packages/
            cp '{{DeployFiles.RepositoryRoot}}/docs/guides/upgrades.md' tree/docs/guides/
            cd tree
            printf '%s\n\n' '# Changelog' '## Unreleased' '### Required actions' '- Back up.' >CHANGELOG.md
            printf '%s\n\n' '## 1.3.0' '- Middle.' '## 1.2.0' '- Oldest.' >>CHANGELOG.md
            git init --quiet
            git add .
            git commit --quiet --message "feat(cli): a commit subject"
            deploy/packages/notes 1.4.0 {{since}}
            """;

        var (code, output) = await new IsolatedShell(_folder).RunCommandAsync(script);

        code.ShouldBe(0, output);
        output.ShouldStartWith("# Cavra Actors 1.4.0\n");
        output.ShouldContain("| The same data format | Servers can be replaced one at a time");
        output.ShouldContain("## 1.4.0\n\n### Required actions\n\n- Back up.\n");
        output.Contains("## 1.3.0\n\n- Middle.", StringComparison.Ordinal).ShouldBe(includesSkippedRelease, output);
        output.ShouldNotContain("Oldest");
        output.ShouldNotContain("a commit subject");
    }
}
