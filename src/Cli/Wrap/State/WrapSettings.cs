using System.Text.Json.Serialization;

namespace Cavra.Actors.Cli.Wrap.State;

/// <summary>What a wrapper tells its drop-ins. It holds no token, which travels only in the environment.</summary>
/// <param name="Id">Starts the idempotency key of each of the wrapper's requests.</param>
/// <param name="Program">The wrapped program's file name.</param>
/// <param name="Process">The wrapper's own process.</param>
internal sealed record WrapSettings(string Id, string Api, string Ticket, string Program, ProcessIdentity Process)
{
    public string? CaPem { get; init; }

    /// <summary>The saved login to use, or null if the token is in <c>CAVRA_TOKEN</c>.</summary>
    public string? Context { get; init; }

    public string? Reason { get; init; }

    public bool IsAgent { get; init; }

    /// <summary>How long a call waits for its result, or null for no limit.</summary>
    public int? CallTimeoutSeconds { get; init; }

    /// <summary>The value that <c>KUBECONFIG</c> had outside the wrapper.</summary>
    public string? OwnKubeconfig { get; init; }

    /// <summary>The contexts of the user's own kubeconfig that lead to a cluster on loopback.</summary>
    public string[] LocalContexts { get; init; } = [];

    /// <summary>The clouds for the calls that select none.</summary>
    public string[] Clouds { get; init; } = [];

    /// <summary>The fingerprints of the variables that can select a cloud, as the wrapper found them.</summary>
    public Dictionary<string, string> InheritedVariables { get; init; } = new(StringComparer.Ordinal);

    /// <summary>The ignored files and credential files that calls can send.</summary>
    public string[] Includes { get; init; } = [];

    /// <summary>The files that calls leave out of the directories that they send.</summary>
    public string[] Excludes { get; init; } = [];
}

/// <param name="StartTime">Tells the process from a later one with the same ID.</param>
internal sealed record ProcessIdentity(int Id, long StartTime, int Session);

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower)]
[JsonSerializable(typeof(WrapSettings))]
[JsonSerializable(typeof(CallLedger))]
internal sealed partial class WrapJsonContext : JsonSerializerContext;
