using System.Diagnostics;

namespace Cavra.Actors.Cli.Tests.Up;

/// <summary>Tests the shell script that checks the system requirements for <c>cavra up</c>.</summary>
public sealed class RequirementsScriptTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("cavra-script-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData("pg_ctl (PostgreSQL) 99.4", 0)]
    [InlineData("pg_ctl (PostgreSQL) 17beta1 (Debian 17~beta1-1)", 0)]
    [InlineData("pg_ctl (PostgreSQL) 14.9", 1)]
    [InlineData("no version", 1)]
    public async Task HasPostgresql_OnPath_RequiresMinimumMajorVersion(string versionOutput, int exitCode)
    {
        foreach (var program in new[] { "postgres", "initdb", "pg_ctl" })
        {
            var path = Path.Combine(_folder, program);
            await File.WriteAllTextAsync(path, $"#!/bin/sh\necho '{versionOutput}'\n");
            File.SetUnixFileMode(path, (UnixFileMode)0b111_101_101);
        }

        // Load the script's functions with the distribution's PostgreSQL directory hidden.
        const string script = """
            source <(sed 's|/usr/lib/postgresql|/nonexistent|' "$1")
            PATH="$2" has_postgresql
            """;
        using var shell = Process.Start("bash", ["-c", script, "bash", Path.Combine(FindRepositoryRoot(), "deploy", "packages", "requirements"), _folder]);
        await shell.WaitForExitAsync();
        shell.ExitCode.ShouldBe(exitCode);
    }

    [Theory]
    [InlineData("bwrap() { echo bubblewrap 0.6.1; }; has_bubblewrap", 1)]
    [InlineData("bwrap() { echo bubblewrap 0.11.0; }; has_bubblewrap", 0)]
    [InlineData("has_postgresql() { false; }; verb=up; missing_packages | grep -qx postgresql", 0)]
    [InlineData("! describe_old_distribution <(echo ID=ubuntu VERSION_ID=22.04) postgresql | grep -q supported", 1)]
    [InlineData("! describe_old_distribution <(echo ID=ubuntu VERSION_ID=22.04) openssl | grep -q supported", 0)]
    [InlineData("! describe_old_distribution <(echo ID=ubuntu VERSION_ID=24.04) postgresql | grep -q supported", 0)]
    [InlineData("! describe_old_distribution <(echo ID=debian VERSION_ID=11) bubblewrap | grep -q supported", 1)]
    [InlineData("! describe_old_distribution <(echo ID=debian VERSION_ID=13) bubblewrap | grep -q supported", 0)]
    [InlineData("describe_missing_browser <(echo ID=ubuntu) jq chromium-headless-shell | grep -q Chrome", 0)]
    [InlineData("describe_missing_browser <(echo ID=ubuntu) jq | grep -q Chrome", 1)]
    [InlineData("describe_missing_browser <(echo ID=debian) chromium-headless-shell | grep -q Chrome", 1)]
    public async Task Check_OnOtherDistribution_AcceptsOnlySupportedVersions(string check, int exitCode)
    {
        var script = Path.Combine(FindRepositoryRoot(), "deploy", "packages", "requirements");

        using var shell = Process.Start("bash", ["-c", $"source \"$1\"; {check}", "bash", script]);
        await shell.WaitForExitAsync();

        shell.ExitCode.ShouldBe(exitCode);
    }

    [Theory]
    [InlineData("mariadbd", "mariadb-server", false)]
    [InlineData("apparmor_parser", "apparmor", false)]
    [InlineData("ansible-playbook", "ansible-core", true)]
    [InlineData("sqlite3", "sqlite3", true)]
    public async Task MissingPackages_ProgramOutsideUsr_IsMissingOnlyIfSandboxesRunIt(string program, string package, bool isMissing)
    {
        File.CreateSymbolicLink(Path.Combine(_folder, program), "/bin/sh");
        // Hide the machine's own programs from every check that does not use the PATH.
        const string script = """
            source <(sed -E 's#/usr/(local/)?s?bin|/sbin#/nonexistent#g' "$1")
            verb=test-slow PATH="$2" missing_packages 2>/dev/null | grep -qx "$3"
            """;
        var requirements = Path.Combine(FindRepositoryRoot(), "deploy", "packages", "requirements");

        using var shell = Process.Start("bash", ["-c", script, "bash", requirements, _folder, package]);
        await shell.WaitForExitAsync();

        shell.ExitCode.ShouldBe(isMissing ? 0 : 1);
    }

    private static string FindRepositoryRoot()
    {
        var folder = new DirectoryInfo(AppContext.BaseDirectory);
        while (!File.Exists(Path.Combine(folder.FullName, "Cavra.Actors.sln"))) folder = folder.Parent!;
        return folder.FullName;
    }
}
