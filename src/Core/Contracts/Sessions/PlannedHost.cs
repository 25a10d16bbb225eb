using System.Text.Json.Serialization;
using Cavra.Actors.Hosts;
using Cavra.Actors.Targets;

namespace Cavra.Actors.Sessions;

/// <summary>An inventory host, captured when the plan was created so that the step connects to exactly the host that was approved.</summary>
[GenerateSerializer, Alias("cavra.planned-host"), Immutable]
public sealed record PlannedHost
{
    /// <summary>The host's name in the inventory.</summary>
    [Id(0)] public required string Name { get; init; }

    /// <summary>Hostname or IP address.</summary>
    [Id(1)] public required string Address { get; init; }

    /// <summary>The SSH port.</summary>
    [Id(2)] public int Port { get; init; } = 22;

    /// <summary>The SSH user.</summary>
    [Id(3)] public required string User { get; init; }

    /// <summary>Credential that holds the private key; empty with <see cref="Certificate"/>.</summary>
    [Id(4)] public required string KeyCredential { get; init; }

    /// <summary>Accepted host keys, each <c>TYPE BASE64</c>.</summary>
    [Id(5)] public required ImmutableArray<string> HostKeys { get; init; }

    /// <summary>The jump host, or null.</summary>
    [Id(6), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public PlannedHost? Jump { get; init; }

    /// <summary>The privilege escalation program.</summary>
    [Id(7), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public BecomeMethod BecomeMethod { get; init; }

    /// <summary>The credential that contains the privilege escalation password. Null if no password is needed.</summary>
    [Id(8), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? BecomeCredential { get; init; }

    /// <summary>The ID of the credential that answers the password prompt of a sudo in the command's own text.</summary>
    [Id(540), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? SudoCredential { get; init; }

    /// <summary>Whether steps log in with a short-lived certificate that allows only the approved script.</summary>
    [Id(9), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Certificate { get; init; }

    /// <summary>Comma-separated source addresses and networks allowed to use the certificate. Null allows all.</summary>
    [Id(10), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? LoginFrom { get; init; }

    /// <summary>The host's labels, if the step's program derives groups and variables from them. Otherwise null.</summary>
    [Id(11), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public ImmutableSortedDictionary<string, string>? Labels { get; init; }

    /// <summary>The SSH key exchange algorithms to offer, comma-separated. Null uses OpenSSH's default.</summary>
    [Id(12), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? KeyExchange { get; init; }

    /// <summary>Whether the step gets the environment variables that the user's login profile exports.</summary>
    [Id(13), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool LoginProfile { get; init; }

    /// <summary>The network segment that the inventory names for the host, or null.</summary>
    [Id(790), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? NetworkSegment { get; init; }

    /// <summary>The SSH login for display, such as <c>deploy@10.0.0.7</c>. Includes the port if it is not 22.</summary>
    [JsonIgnore]
    public string Login => Port == 22 ? $"{User}@{Address}"
        : Address.Contains(':', StringComparison.Ordinal) ? $"{User}@[{Address}]:{Port}"
        : $"{User}@{Address}:{Port}";

    /// <summary>This host followed by its jump hosts, from the target back toward the worker.</summary>
    [JsonIgnore]
    public IEnumerable<PlannedHost> ConnectionChain
    {
        get
        {
            for (var hop = this; hop is not null; hop = hop.Jump)
                yield return hop;
        }
    }

    /// <summary>The digest omits the sudo password, because a grant is for the command whether or not its sudo gets one.</summary>
    public StepTarget ToStepTarget() => new(TargetKindNames.Host, Name, Labels, () => WithoutSegments() with { SudoCredential = null });

    /// <summary>The host keys identify a host from any network.</summary>
    private PlannedHost WithoutSegments() => this with { NetworkSegment = null, Jump = Jump?.WithoutSegments() };
}

/// <summary>How a step rolls out across its hosts.</summary>
/// <param name="AtOnce">The maximum number of hosts that run in parallel.</param>
/// <param name="StopAfter">The number of failed hosts after which no more hosts are started.</param>
/// <param name="Canary">The number of hosts that must succeed before the others start.</param>
[GenerateSerializer, Alias("cavra.rollout"), Immutable]
public sealed record Rollout(int AtOnce, int StopAfter, int Canary)
{
    /// <summary>
    /// The capability of a worker that stops starting new hosts when a pause is requested. Workers without it finish the step first.
    /// </summary>
    public const string StopCapability = "pause-between-hosts";
}

/// <summary>The status of a step on one host.</summary>
[GenerateSerializer, Alias("cavra.host-progress"), Immutable]
public sealed record HostProgress
{
    /// <summary>The host's name in the inventory.</summary>
    [Id(0)] public required string Host { get; init; }

    /// <summary>The step's state on this host.</summary>
    [Id(1)] public StepState State { get; init; }

    /// <summary>The outcome of the command on this host. Null until the command finishes.</summary>
    [Id(2), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public StepOutcome? Outcome { get; init; }

    /// <summary>The reason for the failure.</summary>
    [Id(3), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public StepReason? Reason { get; init; }

    /// <summary>The command's exit code on this host.</summary>
    [Id(4), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public int? ExitCode { get; init; }

    /// <summary>Milliseconds from connecting to the host until the command finished.</summary>
    [Id(5), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public long? ExecutionMs { get; init; }

    /// <summary>A human-readable explanation. It never contains secrets.</summary>
    [Id(6), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Detail { get; init; }

    /// <summary>The step's outputs on this host, for use in later steps. Omitted if there are none.</summary>
    [Id(7), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public ImmutableArray<NamedValue> Outputs { get; init; }

    /// <summary>The artifacts collected from this host. Omitted if there are none.</summary>
    [Id(8), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public ImmutableArray<KeptFile> KeptFiles { get; init; }

    /// <summary>The SSH login of an earlier run that this command reused. Omitted if this run logged in itself.</summary>
    [Id(9), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public ReusedLogin? ReusedLogin { get; init; }

    /// <summary>True if the command failed and certainly changed nothing on this host, so that this attempt needs no rollback.</summary>
    [Id(10), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsUnchanged { get; init; }

    /// <summary>True if the command ran on this host without an undo. For a preview, true if its step would.</summary>
    [Id(300), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsUndoRefused { get; init; }

    /// <summary>True if the host saves the change all the same, but only for an undo that a person requests.</summary>
    [Id(740), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsUndoOffered { get; init; }

    /// <summary>Why this host cannot save what the step changes.</summary>
    [Id(540), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? UndoObstacle { get; init; }

    /// <summary>True if the inspection stored a diff that only approvers see.</summary>
    [Id(541), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool HasPrivateDiff { get; init; }

    /// <summary>Whether an earlier step stops a service, so that this preview is repeated before that.</summary>
    [Id(660), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool FollowsStop { get; init; }

    /// <summary>True if a preview found that every user of the host can read the step's files, before and after it.</summary>
    [Id(560), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool HasOnlyPublicFiles { get; init; }

    /// <summary>True if the command made all of its changes on this host, and its exit code is that of a read after them.</summary>
    [Id(500), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool HasOnlyFailedRead { get; init; }

    /// <summary>The state of the services that an ad hoc command with a default rollback has started or checked.</summary>
    [Id(640), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public HostHealth? Health { get; init; }

    /// <summary>True if the step's latest rollback failed on this host. The detail then says why.</summary>
    [Id(11), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool RollbackFailed { get; init; }

    /// <summary>
    /// Whether the command may have made changes on this host. A disconnected worker may have started more hosts than it reported.
    /// </summary>
    [JsonIgnore]
    public bool MayHaveActed => State is StepState.Running || (State is StepState.Pending && Outcome is StepOutcome.Unknown)
        || (State is StepState.Succeeded or StepState.Failed && Outcome is not StepOutcome.NotRun && !IsUnchanged);
}
