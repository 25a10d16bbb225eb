using System.Text.Json.Serialization;

namespace Cavra.Actors.Sessions;

/// <summary>A host of the inventory, frozen when the plan was made: what people approve is what is connected to.</summary>
[GenerateSerializer, Alias("cavra.planned-host"), Immutable]
public sealed record PlannedHost
{
    /// <summary>Its name in the inventory.</summary>
    [Id(0)] public required string Name { get; init; }

    /// <summary>Host name or IP address.</summary>
    [Id(1)] public required string Address { get; init; }

    /// <summary>TCP port of its SSH server.</summary>
    [Id(2)] public int Port { get; init; } = 22;

    /// <summary>Account that logs in.</summary>
    [Id(3)] public required string User { get; init; }

    /// <summary>Credential that holds the private key; empty with <see cref="Certificate"/>.</summary>
    [Id(4)] public required string KeyCredential { get; init; }

    /// <summary>Accepted host keys, each <c>TYPE BASE64</c>.</summary>
    [Id(5)] public required ImmutableArray<string> HostKeys { get; init; }

    /// <summary>The host to connect through, or null.</summary>
    [Id(6), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public PlannedHost? Jump { get; init; }

    /// <summary>The program by which the account becomes another one there.</summary>
    [Id(7), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public BecomeMethod BecomeMethod { get; init; }

    /// <summary>Credential with the password that this program asks for; null when it asks for none, or the step needs it not.</summary>
    [Id(8), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? BecomeCredential { get; init; }

    /// <summary>Whether steps log in by a certificate, for minutes and the approved script alone.</summary>
    [Id(9), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Certificate { get; init; }

    /// <summary>Addresses and networks from which such a certificate counts, with commas between them; null for all.</summary>
    [Id(10), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? LoginFrom { get; init; }

    /// <summary>Its labels, for a step whose program takes groups and variables from them; else null.</summary>
    [Id(11), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public ImmutableSortedDictionary<string, string>? Labels { get; init; }

    /// <summary>As whom and where it is logged in to, as people read it: <c>deploy@10.0.0.7</c>, with the port when that is an unusual one.</summary>
    [JsonIgnore]
    public string Login => Port == 22 ? $"{User}@{Address}"
        : Address.Contains(':', StringComparison.Ordinal) ? $"{User}@[{Address}]:{Port}"
        : $"{User}@{Address}:{Port}";

    /// <summary>The host and those on the way to it, from the far end.</summary>
    [JsonIgnore]
    public IEnumerable<PlannedHost> Way
    {
        get
        {
            for (var next = this; next is not null; next = next.Jump)
                yield return next;
        }
    }
}

/// <summary>How a step goes from host to host.</summary>
/// <param name="AtOnce">Most hosts at the same time.</param>
/// <param name="StopAfter">Failed hosts after which no further host is begun.</param>
/// <param name="Canary">Hosts that must succeed before the others are begun.</param>
[GenerateSerializer, Alias("cavra.rollout"), Immutable]
public sealed record Rollout(int AtOnce, int StopAfter, int Canary)
{
    /// <summary>Offered by workers that begin no further host when a pause is asked for; others finish the step.</summary>
    public const string StopCapability = "pause-between-hosts";
}

/// <summary>Where one host of a step stands.</summary>
[GenerateSerializer, Alias("cavra.host-progress"), Immutable]
public sealed record HostProgress
{
    /// <summary>Its name in the inventory.</summary>
    [Id(0)] public required string Host { get; init; }

    /// <summary>The states of a step, for this host alone.</summary>
    [Id(1)] public StepState State { get; init; }

    /// <summary>What is known of the effect; null before the end.</summary>
    [Id(2), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public StepOutcome? Outcome { get; init; }

    /// <summary>Why it failed.</summary>
    [Id(3), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public StepReason? Reason { get; init; }

    /// <summary>The command's exit code there.</summary>
    [Id(4), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public int? ExitCode { get; init; }

    /// <summary>Milliseconds from connecting to the end.</summary>
    [Id(5), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public long? ExecutionMs { get; init; }

    /// <summary>Plain words, never a secret.</summary>
    [Id(6), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Detail { get; init; }

    /// <summary>What the step found there for later steps. Absent: nothing.</summary>
    [Id(7), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public ImmutableArray<NamedValue> Outputs { get; init; }

    /// <summary>Files that the step keeps of this host. Absent: none.</summary>
    [Id(8), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public ImmutableArray<KeptFile> KeptFiles { get; init; }

    /// <summary>Whether the command may have changed something there. A worker that was cut off may have begun more than it told.</summary>
    [JsonIgnore]
    public bool MayHaveActed => State is StepState.Running || (State is StepState.Pending && Outcome is StepOutcome.Unknown)
        || (State is StepState.Succeeded or StepState.Failed && Outcome is not StepOutcome.NotRun);
}
