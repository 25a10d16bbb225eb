using System.Net;
using System.Net.Sockets;
using Cavra.Actors.Deploy.Packages;

namespace Cavra.Actors.Deploy;

/// <summary>Tests what <c>./cavra</c> checks before it builds. Stand-ins replace sudo, the kernel's settings and the compiler.</summary>
public sealed class LauncherPreflightTests : IDisposable
{
    private const string StandInMachine = """
        kernel_settings=settings
        ensure_packages() { :; }
        missing_packages() { :; }
        try_sandbox() { echo 'bwrap: Permission denied'; [[ -e loaded ]]; }
        select_apparmor_profile() { [[ -e loaded ]]; }
        sudo() { [[ "$1" != apparmor_parser ]] || touch loaded; }
        export -f sudo
        dotnet() { :; }
        """;

    private const string Ubuntu = "echo 1 >settings/kernel/apparmor_restrict_unprivileged_userns";
    private readonly string _folder = Directory.CreateTempSubdirectory("cavra-preflight-").FullName;

    [Fact]
    public async Task Up_SeveralObstacles_ReportsAllWithTheirFixesAndBuildsNothing()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var port = ((IPEndPoint)listener.LocalEndpoint).Port;
        const string machine = """
            echo 0 >settings/user/max_user_namespaces
            locate_dotnet() { false; }
            can_become_root() { false; }
            missing_packages() { echo openssl; }
            """;

        var (code, output) = await RunAsync(machine, $"CAVRA_API_PORT={port} ./cavra up");

        code.ShouldBe(1, output);
        output.ReplaceLineEndings(" ").ShouldMention($"dotnet-install.sh ... openssl ... port {port} ... CAVRA_API_PORT=0 ... user.max_user_namespaces=16384");
    }

    [Theory]
    [InlineData("./cavra up", 1)]
    [InlineData("echo n | script -qec './cavra up' /dev/null", 1)]
    [InlineData("echo y | script -qec './cavra up' /dev/null", 0)]
    public async Task Up_KernelNeedsAppArmorProfile_LoadsItOnlyWithConsent(string command, int exitCode)
    {
        var (code, output) = await RunAsync(Ubuntu, command);

        code.ShouldBe(exitCode, output);
        output.ShouldContain("sudo apparmor_parser -r /etc/apparmor.d/cavra");
        File.Exists(Path.Combine(_folder, "loaded")).ShouldBe(exitCode == 0);
    }

    [Theory]
    [InlineData("", "./cavra up", 1, "--security-opt")]
    [InlineData("", "CAVRA_WORKERS=0 ./cavra up", 0, "compiles")]
    [InlineData("node() { echo v18.19.1; }", "./cavra test", 0, "compiles without: node sandbox")]
    [InlineData("has_node() { true; }", "CI=true ./cavra test", 1, "CI cannot skip")]
    [InlineData("touch loaded; node() { false; }", "CI=true ./cavra test", 1, "CI cannot skip")]
    public async Task MissingPrerequisite_StopsOnlyWhatNeedsIt(string machine, string command, int exitCode, string message)
    {
        var (code, output) = await RunAsync(machine, command);

        code.ShouldBe(exitCode, output);
        output.ShouldContain(message);
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    /// <summary>Runs the real launcher, which exits with 0 where it would start the compiler.</summary>
    private async Task<(int Code, string Output)> RunAsync(string machine, string command)
    {
        const string compiler = """compile() { echo "compiles without:${CAVRA_TEST_MISSING:-}"; exit; }""";
        await File.WriteAllLinesAsync(Path.Combine(_folder, "machine"), [StandInMachine, compiler, machine]);
        return await new IsolatedShell(_folder).RunCommandAsync($"""
            mkdir -p settings/user settings/kernel
            ln -s '{DeployFiles.RepositoryRoot}/deploy' .
            sed '/^verb=/r machine' '{DeployFiles.RepositoryRoot}/cavra' >cavra && chmod +x cavra
            export CI= CAVRA_API_PORT=0 CAVRA_AGENT_PORT=0
            {command}
            """);
    }
}
