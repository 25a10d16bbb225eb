using Cavra.Actors.Credentials.Vault;
using Cavra.Actors.Installation.Runtime;
using Cavra.Actors.Redaction;
using Cavra.Actors.Runbooks.StepConnectors.Host;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.WorkerAgent.Hosting;

/// <summary>What one worker is and may do.</summary>
public sealed record AgentOptions
{
    /// <summary>What holds where nothing else is said. It has no name and no folder.</summary>
    public static AgentOptions Default { get; } = new() { Name = "", DataFolder = "" };

    /// <summary>The worker's id: its certificate's subject CN.</summary>
    public required string Name { get; init; }

    /// <summary>Folder of its own: journal, work folders. One worker at a time may use it.</summary>
    public required string DataFolder { get; init; }

    /// <summary>What it offers, e.g. <c>shell</c>, <c>postgres</c>.</summary>
    public ImmutableArray<string> Capabilities { get; init; } = [];

    /// <summary>What steps may do with its own machine (<c>--host-access</c>).</summary>
    public HostAccess HostAccess { get; init; }

    /// <summary>Where it may act.</summary>
    public ImmutableArray<TargetEnvironment> Environments { get; init; } = [TargetEnvironment.Dev];

    /// <summary>Its network segment.</summary>
    public string Segment { get; init; } = "local";

    /// <summary>Sessions held at once, 1..256.</summary>
    public int MaxConcurrency { get; init; } = 4;

    /// <summary>Sessions held beside these while they wait for a person, 0..256.</summary>
    public int MaxWaiting { get; init; } = 100;

    /// <summary>Output of one step past this is dropped (<c>CAVRA_OUTPUT__LIMIT</c>).</summary>
    public long OutputLimitBytes { get; init; } = Execution.OutputPump.DefaultLimitBytes;

    /// <summary>What is masked in output beside the step's own secrets (<c>CAVRA_REDACTION__PATTERNS</c> adds to it).</summary>
    public RedactionRules Redaction { get; init; } = RedactionRules.BuiltIn;

    /// <summary>The operator answers for mandatory access control (<c>CAVRA_SANDBOX__MAC=available</c>).</summary>
    public bool MacAssumed { get; init; }

    /// <summary>The Vault that it logs in to (<c>CAVRA_VAULT__...</c>); null for none.</summary>
    public VaultOptions? Vault { get; init; }

    /// <summary>
    /// The user that steps run as when the worker is root's (<c>CAVRA_SANDBOX__UID</c>); it must belong to nobody. A worker that is not root ignores
    /// it.
    /// </summary>
    public int StepUserId { get; init; } = Sandbox.Native.StepUser.DefaultId;

    /// <summary>
    /// Addresses that a listed network target may have although they are refused by default (<c>CAVRA_SANDBOX__NETWORK_ALLOW</c>): networks,
    /// separated by commas.
    /// </summary>
    public string NetworkAllow { get; init; } = "";

    /// <summary>Ports of the cluster's gateways. No sandbox may connect to them, at any address and whatever else is allowed.</summary>
    public ImmutableArray<int> GatewayPorts { get; init; } = [];

    /// <summary>No step in prod starts on a proof of its sandbox that is older (<c>CAVRA_SANDBOX__PROOF_MAX_AGE</c>, 1 s to 1 day).</summary>
    public TimeSpan ProofMaxAge { get; init; } = Sandbox.Probes.ControlProofs.DefaultMaxAge;

    /// <summary>
    /// Files and folders beside the data folder that no step may write, nor anything in them, nor a folder that holds them: keys, logs, the database.
    /// </summary>
    public ImmutableArray<string> PrivatePaths { get; init; } = [];

    /// <summary>Path of bwrap; null looks in the system's folders and PATH.</summary>
    public string? Bubblewrap { get; init; }

    /// <summary>Runs nothing behind the exec boundary. For the bench of a development installation only.</summary>
    public bool NoopExecutor { get; init; }

    /// <summary>The worker's version as operators see it: the release and, after a plus sign, the commit that it was built from.</summary>
    public string Version { get; init; } = ProductVersion.Text;

    /// <summary>Problems with the values, in words; empty when there are none.</summary>
    public ImmutableArray<string> Problems()
    {
        var problems = ImmutableArray.CreateBuilder<string>();
        if (Name.Length is 0 or > 128)
            problems.Add("name: must be 1 to 128 characters and match the CN of the worker's certificate");
        if (MaxConcurrency is < 1 or > 256)
            problems.Add("max-concurrency: 1 to 256");
        if (MaxWaiting is < 0 or > 256)
            problems.Add("max-waiting: 0 to 256");
        if (Environments.IsDefaultOrEmpty)
            problems.Add("environments: specify at least one of dev, staging, prod");
        if (OutputLimitBytes is < 1024 or > 16L * 1024 * 1024 * 1024)
            problems.Add("CAVRA_OUTPUT__LIMIT: must be between 1 KiB and 16 GiB");
        if (StepUserId is < 1 or > int.MaxValue - 1)
            problems.Add("CAVRA_SANDBOX__UID: must be a non-root user ID");
        if (Sandbox.Egress.EgressRules.Parse(NetworkAllow) is null)
            problems.Add("CAVRA_SANDBOX__NETWORK_ALLOW: must be a comma-separated list of networks such as 127.0.0.0/8");
        if (ProofMaxAge < TimeSpan.FromSeconds(1) || ProofMaxAge > TimeSpan.FromDays(1))
            problems.Add("CAVRA_SANDBOX__PROOF_MAX_AGE: 1s to 24h");
        return problems.DrainToImmutable();
    }
}

/// <summary>The worker cannot start here; the message says what to do.</summary>
public sealed class AgentStartException : Exception
{
    /// <summary>Makes one.</summary>
    public AgentStartException(string message, Exception? cause = null)
        : base(message, cause)
    {
    }
}
