using System.Net;
using Cavra.Actors.Installation.Files;
using Cavra.Actors.Redaction;
using Cavra.Actors.Runbooks.Reading;
using Cavra.Actors.Silo.Settings;
using Microsoft.Extensions.Configuration;

namespace Cavra.Actors.Silo.Hosting;

/// <summary>The settings of a server process in any role, read once at startup.</summary>
public record ServerSettings
{
    private const int MaxNameLength = 64;

    /// <summary>The installation's data directory.</summary>
    public required DataDirectory Data { get; init; }

    /// <summary>The name that distinguishes this process from others that share the data directory.</summary>
    public string ServerName { get; init; } = DataDirectory.DefaultServerName;

    /// <summary>The role of this process in the cluster.</summary>
    public ClusterRole Role { get; init; }

    /// <summary>The file in which this process publishes its addresses.</summary>
    public string DevFilePath => Data.GetDevFilePath(ServerName);

    /// <summary>The HTTP address. A process without an API serves only health checks and metrics on it.</summary>
    public IPAddress ApiAddress { get; init; } = IPAddress.Loopback;

    /// <summary>The HTTP port; 0 selects a free port.</summary>
    public int ApiPort { get; init; }

    /// <summary>A separate address for <c>/metrics</c>, or null to serve it on the HTTP port.</summary>
    public IPEndPoint? MetricsAddress { get; init; }

    /// <summary>The JWKS file or URL of the identity provider, or null if there is none.</summary>
    public string? Jwks { get; init; }

    /// <summary>Whether people can sign in with accounts that Cavra stores, instead of or beside an identity provider.</summary>
    public bool HasBuiltInAccounts { get; init; }

    /// <summary>Whether built-in accounts are the only issuer of tokens.</summary>
    public bool HasOnlyBuiltInAccounts => HasBuiltInAccounts && Jwks is null;

    /// <summary>Whether the development issuer signs the tokens.</summary>
    public bool IsDevelopment => Jwks is null && !HasBuiltInAccounts;

    /// <summary>The offset of this process's clock. Allowed only with the development issuer.</summary>
    public TimeSpan ClockOffset { get; init; }

    /// <summary>The patterns that are masked in output and notifications.</summary>
    public RedactionRules Redaction { get; init; } = RedactionRules.BuiltIn;

    /// <summary>The addresses that this process listens on.</summary>
    public virtual ImmutableArray<ListenerAddress> Listeners =>
        [new(new IPEndPoint(ApiAddress, ApiPort), ServerSettingTable.ApiAddress, ServerSettingTable.ApiPort), .. OptionalListeners];

    private ImmutableArray<ListenerAddress> OptionalListeners { get; init; } = [];

    /// <summary>Reads and validates the settings.</summary>
    /// <exception cref="SettingException">A setting is invalid.</exception>
    public static ServerSettings Read(IConfiguration configuration, string currentDirectory)
    {
        var cluster = ClusterSettings.FromConfiguration(configuration);
        var metrics = ReadMetricsAddress(configuration);
        var settings = new ServerSettings
        {
            Data = DataDirectory.FromConfiguredPath(ServerSettingTable.Data.GetText(configuration), currentDirectory),
            ServerName = ReadServerName(configuration, cluster),
            Role = cluster.Role,
            ApiAddress = ServerSettingTable.ApiAddress.GetValue(configuration),
            ApiPort = ServerSettingTable.ApiPort.GetValue(configuration),
            MetricsAddress = metrics,
            Jwks = ServerSettingTable.Jwks.GetText(configuration),
            HasBuiltInAccounts = ServerSettingTable.BuiltInAccounts.GetValue(configuration),
            ClockOffset = ReadClockOffset(configuration),
            Redaction = ReadRedactionRules(configuration, currentDirectory),
            OptionalListeners = [.. ListOptionalListeners(cluster, metrics)],
        };
        return settings.ClockOffset == TimeSpan.Zero || settings.IsDevelopment
            ? settings
            : throw new SettingException(
                "CAVRA_CLOCK_OFFSET", "is only allowed with the development identity provider, but CAVRA_JWKS or CAVRA_BUILT_IN_ACCOUNTS is set");
    }

    /// <summary>Creates the contents of <see cref="DevFilePath"/>, without a worker port or tokens.</summary>
    /// <param name="address">The base URL of this process, or an empty string if it does not listen.</param>
    /// <param name="database">The database connection string.</param>
    public DevFile CreateDevFile(string address, string database) => new()
    {
        Api = address,
        Agent = "",
        Console = address + "/",
        AgentCa = Data.WorkerCaCertificateFile,
        Jwks = IsDevelopment ? Data.JwksFile : Jwks ?? "",
        DataDir = Data.Root,
        Database = database,
        Logs = Data.LogsDirectory,
        Pids = Data.PidsFilePath,
        Tokens = ImmutableSortedDictionary<string, string>.Empty,
    };

    /// <summary>Creates a valid process name from a prefix and the name of this machine.</summary>
    internal static string CreateServerName(string prefix) =>
        string.Concat((prefix + Environment.MachineName).ToLowerInvariant().Select(c => char.IsAsciiLetterOrDigit(c) ? c : '-').Take(MaxNameLength));

    private static IEnumerable<ListenerAddress> ListOptionalListeners(ClusterSettings cluster, IPEndPoint? metrics)
    {
        if (metrics is not null) yield return new(metrics, ServerSettingTable.MetricsAddress, ServerSettingTable.MetricsAddress);
        if (!cluster.IsShared || cluster.IsClient) yield break;
        yield return new(new IPEndPoint(cluster.Address, cluster.SiloPort), SiloSettingTable.ClusterAddress, SiloSettingTable.SiloPort);
        yield return new(new IPEndPoint(cluster.Address, cluster.GatewayPort), SiloSettingTable.ClusterAddress, SiloSettingTable.GatewayPort);
    }

    private static string ReadServerName(IConfiguration configuration, ClusterSettings cluster)
    {
        if (ServerSettingTable.ServerName.GetText(configuration) is not { } name)
            return cluster.IsShared ? CreateServerName(prefix: "") : DataDirectory.DefaultServerName;
        return name.Length <= MaxNameLength && name.All(c => char.IsAsciiLetterLower(c) || char.IsAsciiDigit(c) || c == '-')
            ? name
            : throw ServerSettingTable.ServerName.CreateInvalidValueException(name);
    }

    private static IPEndPoint? ReadMetricsAddress(IConfiguration configuration)
    {
        var text = ServerSettingTable.MetricsAddress.GetText(configuration);
        if (text is null) return null;
        return IPEndPoint.TryParse(text, out var address) ? address : throw ServerSettingTable.MetricsAddress.CreateInvalidValueException(text);
    }

    private static TimeSpan ReadClockOffset(IConfiguration configuration)
    {
        var text = ServerSettingTable.ClockOffset.GetText(configuration)!;
        if (!DurationFormat.TryParse(text.TrimStart('+', '-'), out var duration))
            throw ServerSettingTable.ClockOffset.CreateInvalidValueException(text);
        return text.StartsWith('-') ? -duration : duration;
    }

    private static RedactionRules ReadRedactionRules(IConfiguration configuration, string currentDirectory)
    {
        var path = ServerSettingTable.RedactionPatterns.GetText(configuration);
        if (path is null) return RedactionRules.BuiltIn;
        try
        {
            return RedactionRules.Load(Path.GetFullPath(path, currentDirectory));
        }
        catch (RedactionRulesException error)
        {
            throw new SettingException(
                ServerSettingTable.RedactionPatterns.VariableName, $"refers to {path}, which cannot be loaded: {error.Message}");
        }
    }
}
