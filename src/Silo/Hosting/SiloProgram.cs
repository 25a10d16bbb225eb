using Cavra.Actors.Installation.Network;
using Cavra.Actors.Installation.Runtime;
using Cavra.Actors.Silo.Settings;
using Microsoft.Extensions.Configuration;

namespace Cavra.Actors.Silo.Hosting;

/// <summary>The <c>cavra-silo</c> program: runs the <c>silo</c> role, or the <c>database</c> role of a local cluster.</summary>
public static class SiloProgram
{
    private const string ProgramName = "cavra-silo";

    private const string Usage = """
        Usage: cavra-silo [--config FILE]

        Runs a Cavra silo: the Orleans server that manages runs, approvals and workers. Its HTTP port serves only
        /healthz, /readyz and /metrics. Users and workers connect to an API host (cavra-host).

        Options:
          --config FILE   Read settings from a JSON file. Environment variables take precedence.
          --version       Print the version.
          -h, --help      Print this help.

        Main settings (docs/reference/options.md lists all of them):
          CAVRA_DATABASE            PostgreSQL connection string. Required.
          CAVRA_DATA                Data directory for the installation key, logs and evidence anchors.
          CAVRA_JWKS                The same value as on the API hosts. Without it, this is a development installation.
          CAVRA_PUBLIC_URL          Address of the console, for links in notifications.
          CAVRA_CLUSTER__ADDRESS    Address for other silos and API hosts. Default: 127.0.0.1.
          CAVRA_CLUSTER__TLS__*     CERT, KEY and CA files. Required for any other address.
          CAVRA_API_PORT            Port for health checks and metrics. Default: 8080.
          CAVRA_CLUSTER__ROLE       silo (default), or database to run only the built-in PostgreSQL server.
        """;

    /// <summary>Runs the program until it is stopped, and returns its exit code.</summary>
    public static async Task<int> RunAsync(string[] arguments)
    {
        if (arguments.Contains("--help") || arguments.Contains("-h") || arguments is ["--version"])
        {
            await Console.Out.WriteLineAsync(arguments is ["--version"] ? ProductVersion.FullVersion : Usage);
            return 0;
        }

        LoopbackBypassProxy.InstallAsDefaultProxy();
        ServerSettings? settings = null;
        try
        {
            var configuration = ServerConfiguration.Load(arguments);
            ApplyDefaults(configuration);
            ValidateRole(configuration);
            settings = ServerSettings.Read(configuration, Environment.CurrentDirectory);
            await RunRoleAsync(settings, configuration, ProgramName);
            return 0;
        }
        catch (Exception error) when (StartupErrorFormatter.FormatError(error, settings) is { } explanation)
        {
            await Console.Error.WriteLineAsync($"{ProgramName}: error: {explanation}");
            return 1;
        }
    }

    /// <summary>Returns whether this program implements the role.</summary>
    public static bool SupportsRole(ClusterRole role) => role is ClusterRole.Silo or ClusterRole.Database;

    /// <summary>Runs the <c>silo</c> or <c>database</c> role until the process is stopped. The API host calls this for those roles.</summary>
    /// <param name="settings">The settings that were read from <paramref name="configuration"/>.</param>
    /// <param name="configuration">The configuration of the process.</param>
    /// <param name="serviceName">The default service name in traces.</param>
    public static async Task RunRoleAsync(ServerSettings settings, IConfiguration configuration, string serviceName)
    {
        if (settings.Role == ClusterRole.Database)
        {
            await LocalDatabaseServer.RunAsync(settings, configuration);
            return;
        }

        NativeHeap.ReleaseLargeBlocksOnFree();
        using var idleMemory = IdleMemoryTrimmer.Start();
        await using var server = new ServerHost(settings, configuration);
        await server.StartWithoutApiAsync(server.CreateBuilder(serviceName));
        await server.WaitForShutdownAsync();
    }

    private static void ApplyDefaults(IConfiguration configuration)
    {
        SetDefault(SiloSettingTable.ClusterRole, "silo");
        // An API host on the same machine may share the data directory. Its default name is the machine's name.
        if (SiloSettingTable.ClusterRole.GetValue(configuration) == ClusterRole.Silo)
            SetDefault(ServerSettingTable.ServerName, ServerSettings.CreateServerName("silo-"));

        void SetDefault(Setting setting, string value)
        {
            if (string.IsNullOrWhiteSpace(configuration[setting.Key])) configuration[setting.Key] = value;
        }
    }

    private static void ValidateRole(IConfiguration configuration)
    {
        var setting = SiloSettingTable.ClusterRole;
        var role = setting.GetValue(configuration);
        if (SupportsRole(role)) return;
        var remedy = role == ClusterRole.Worker
            ? "To run steps, start a worker (cavra-worker), or set this role on the API host (Cavra.Actors.ApiHost)."
            : "To use this role, start the API host instead (the cavra-host service or image, or Cavra.Actors.ApiHost).";
        throw new SettingException(
            setting.VariableName, $"is '{setting.GetText(configuration)}', but {ProgramName} supports only 'silo' and 'database'. {remedy}");
    }
}
