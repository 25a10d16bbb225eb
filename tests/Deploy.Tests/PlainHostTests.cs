using System.Diagnostics;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace Cavra.Actors.Deploy;

/// <summary>Tests the systemd units and the script that prepares the Compose file's secrets.</summary>
public partial class PlainHostTests
{
    [Fact]
    public void Unit_StartsTheWorkerWithArgumentsAndVariablesThatItKnows()
    {
        var unit = File.ReadAllText(DeployFiles.At("systemd/cavra-worker@.service"));
        var worker = File.ReadAllText(Path.Combine(DeployFiles.Repository, "src/WorkerAgent/Hosting/WorkerProcessSettings.cs"));

        unit.Split('\n').Where(l => l.StartsWith('[')).ShouldBe(["[Unit]", "[Service]", "[Install]"]);
        unit.Split('\n').Where(l => l.Length > 0 && l[0] is not ('#' or '[')).ShouldAllBe(l => Directive().IsMatch(l));
        var command = unit.Split('\n').Single(l => l.StartsWith("ExecStart=", StringComparison.Ordinal));
        Flag().Matches(command).Select(m => m.Value).ShouldAllBe(f => worker.Contains($"[\"{f}\"]", StringComparison.Ordinal));
        File.ReadLines(DeployFiles.At("systemd/worker.env"))
            .Where(l => !l.StartsWith('#'))
            .Select(l => l.Split('=')[0])
            .ShouldBeSubsetOf(DeployFiles.KnownVariables);
    }

    [Fact]
    public void HostsUnit_ReadsTheFilesThatTheGuideMakes_AndKnowsItsVariables()
    {
        var unit = File.ReadAllText(DeployFiles.At("systemd/cavra-host.service"));
        unit.Split('\n').Where(l => l.Length > 0 && l[0] is not ('#' or '[')).ShouldAllBe(l => Directive().IsMatch(l));
        var guide = File.ReadAllText(Path.Combine(DeployFiles.Repository, "docs/guides/install.md"));
        foreach (var file in new[] { "/etc/cavra/host.env", "/etc/cavra/settings.json" })
            (unit.Contains(file, StringComparison.Ordinal), guide.Contains(file, StringComparison.Ordinal)).ShouldBe((true, true), file);
        File.ReadLines(DeployFiles.At("systemd/host.env")).Where(l => !l.StartsWith('#')).Select(l => l.Split('=')[0])
            .ShouldBeSubsetOf(DeployFiles.KnownVariables);
    }

    [Fact]
    public void SiloUnit_StartsTheSiloProgram_WithTheHostsHardeningAndItsOwnRoleAndPort()
    {
        var unit = File.ReadAllLines(DeployFiles.At("systemd/cavra-silo.service"));
        var variables = File.ReadLines(DeployFiles.At("systemd/silo.env")).Where(l => !l.StartsWith('#')).ToList();

        unit.Where(l => l.Length > 0 && l[0] is not ('#' or '[')).ShouldAllBe(l => Directive().IsMatch(l));
        unit.ShouldContain("ExecStart=/usr/lib/cavra/Cavra.Actors.Silo --config /etc/cavra/settings.json");
        unit.Where(l => l.StartsWith("EnvironmentFile=", StringComparison.Ordinal))
            .ShouldBe(["EnvironmentFile=/etc/cavra/host.env", "EnvironmentFile=/etc/cavra/silo.env"]);
        File.ReadLines(DeployFiles.At("systemd/cavra-host.service")).Where(l => Directive().IsMatch(l)).Except(unit).Select(l => l.Split('=')[0])
            .ShouldBe(["Description", "After", "ExecStart", "TimeoutStopSec"]);
        variables.Select(l => l.Split('=')[0]).ShouldBeSubsetOf(DeployFiles.KnownVariables);
        variables.ShouldContain("CAVRA_CLUSTER__ROLE=silo");
        variables.ShouldContain("CAVRA_API_PORT=8081");
        File.ReadLines(DeployFiles.At("packages/debian/conffiles")).ShouldContain("/etc/cavra/silo.env");
    }

    [Fact]
    public void EveryUnit_ReloadsWithSighup()
    {
        var units = Directory.GetFiles(DeployFiles.At("systemd"), "*.service");
        units.ShouldNotBeEmpty();
        foreach (var unit in units) File.ReadLines(unit).ShouldContain("ExecReload=/bin/sh -c 'kill -HUP ${MAINPID}'", unit);
    }

    [Fact]
    public void Prepare_MakesACertificateOfItsCaAndSettings_AndKeepsThem()
    {
        var folder = Directory.CreateTempSubdirectory("cavra-deploy-").FullName;
        try
        {
            Run(DeployFiles.At("compose/prepare"), folder).ShouldContain("ready");
            var (password, certificate) = (
                File.ReadAllText(Path.Combine(folder, "postgres-password")),
                File.ReadAllText(Path.Combine(folder, "cluster.crt"))
            );

            Run(DeployFiles.At("compose/prepare"), folder);

            File.ReadAllText(Path.Combine(folder, "cluster.crt")).ShouldBe(certificate);
            JsonNode.Parse(File.ReadAllText(Path.Combine(folder, "settings.json"))).Text("Database").ShouldContain($"Password={password};");
            Run("openssl", "verify", "-CAfile", Path.Combine(folder, "cluster-ca.crt"), "-purpose", "sslclient", Path.Combine(folder, "cluster.crt"))
                .ShouldContain("OK");
            Run("openssl", "verify", "-CAfile", Path.Combine(folder, "cluster-ca.crt"), "-purpose", "sslserver", Path.Combine(folder, "cluster.crt"))
                .ShouldContain("OK");
            Run(
                    "openssl",
                    "verify",
                    "-CAfile",
                    Path.Combine(folder, "vault.crt"),
                    "-purpose",
                    "sslserver",
                    "-verify_hostname",
                    "vault",
                    Path.Combine(folder, "vault.crt")
                )
                .ShouldContain("OK");
            var files = (JsonObject)DeployFiles.Read("compose.yaml").Single()["secrets"]!;
            files.ShouldAllBe(s => File.Exists(Path.Combine(folder, Path.GetFileName(s.Value.Text("file")))));
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }
    }

    private static string Run(string program, params string[] arguments)
    {
        using var process = Process.Start(new ProcessStartInfo(program, arguments) { RedirectStandardOutput = true, UseShellExecute = false })!;
        var output = process.StandardOutput.ReadToEnd();
        process.WaitForExit();
        process.ExitCode.ShouldBe(0, output);
        return output;
    }

    [GeneratedRegex("^[A-Z][A-Za-z]+=", RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 1000)]
    private static partial Regex Directive();

    [GeneratedRegex("(?<= )--[a-z-]+", RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 1000)]
    private static partial Regex Flag();
}
