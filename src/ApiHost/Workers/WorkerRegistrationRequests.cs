using System.ComponentModel;
using System.ComponentModel.DataAnnotations;
using System.Text.Json.Serialization;
using Cavra.Actors.ApiHost.Http.Requests;
using Cavra.Actors.Application.Validation;
using Cavra.Actors.Application.Workers;
using Cavra.Actors.Hosts;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers;

namespace Cavra.Actors.ApiHost.Workers;

internal abstract record WorkerReport : IApiRequest
{
    protected const int MaxNameLength = WorkerRequestValidator.MaxNameLength;

    [Name(MaxNameLength), Description("The worker's name. If you set it, it must match the name in the client certificate")]
    public string? WorkerId { get; init; }
}

internal sealed record RegistrationRequest : WorkerReport, IValidatableObject
{
    [Required, NameList(WorkerRequestValidator.MaxCapabilities, MaxNameLength)]
    [Description("The features that the worker supports, such as 'shell'. Runbooks can require them")]
    public ImmutableArray<string> Capabilities { get; init; } = [];

    [Required, Name(MaxNameLength), Description("The name of the network segment that the worker is in")]
    public string NetworkSegment { get; init; } = "";

    [Required, MaxLength(3), Description("The environments in which the worker can execute runs")]
    public ImmutableArray<TargetEnvironment> Environments { get; init; } = [];

    [Range(1, WorkerRequestValidator.MaxConcurrency), Description("Maximum number of concurrent runs (default: 1)")]
    public int MaxConcurrency { get; init; } = 1;

    [Name(MaxNameLength), Description("The version of the worker software")]
    public string? Version { get; init; }

    [MaxLength(WorkerRequestValidator.MaxItems)]
    [Description("Key-value pairs that describe the worker. Some keys have a special meaning. Set 'max_waiting' to the number of extra runs that can stay "
        + "assigned to the worker while they wait for a person, such as an approver. Set 'resumes' to 'true' if the worker resumes those "
        + "waiting runs after it restarts")]
    public Dictionary<string, string> Labels { get; init; } = [];

    [NameList(WorkerRequestValidator.MaxItems, MaxNameLength), Description("The sandbox profiles that the worker supports")]
    public ImmutableArray<string> Sandbox { get; init; } = [];

    public IEnumerable<ValidationResult> Validate(ValidationContext validationContext)
    {
        var errors = new FieldErrors();
        if (Labels.Any(label => label.Key.Length > MaxNameLength || label.Value.Length > MaxNameLength))
            errors.Fail("labels", $"each value must be a string of at most {MaxNameLength} characters");
        return errors;
    }

    public AgentRegistration ToRegistration() => new()
    {
        WorkerId = "",
        Capabilities = Capabilities,
        NetworkSegment = NetworkSegment,
        Environments = Environments,
        MaxConcurrency = MaxConcurrency,
        Version = Version,
        Labels = Labels.ToImmutableSortedDictionary(StringComparer.Ordinal),
        Sandbox = Sandbox,
    };
}

internal sealed record RegistrationAnswer(
    string WorkerId, WorkerState State, int HeartbeatIntervalS, int OfflineAfterS, long LeaseMs, string Channel);

internal sealed record HeartbeatRequest : WorkerReport, IValidatableObject
{
    [Description("The worker's current state")]
    public WorkerState? State { get; init; }

    [Required, Range(0, WorkerRequestValidator.MaxConcurrency * 10), Description("The number of runs that the worker is handling")]
    public int CurrentLoad { get; init; }

    [MaxLength(WorkerRequestValidator.MaxConcurrency)]
    [Description("The runs that are assigned to the worker. Each item has a 'session_id' (the run ID) and an 'assignment_id'. Set 'waits' to true in an "
        + "item if the run's command is queued because the worker has reached its concurrency limit")]
    public ImmutableArray<ReportedRun> Sessions { get; init; } = [];

    [MaxLength(SharedLoginReport.MaxPerWorker)]
    [Description("The idle SSH logins that the worker wants to keep open for later commands of an investigation")]
    public ImmutableArray<ReportedLogin> SharedLogins { get; init; } = [];

    public IEnumerable<ValidationResult> Validate(ValidationContext validationContext)
    {
        var errors = new FieldErrors();
        if (!Sessions.All(run => run is { SessionId: > 0, AssignmentId.Length: > 0 and <= MaxNameLength }))
            errors.Fail("sessions", "each item must be {session_id, assignment_id}");
        return errors;
    }

    public AgentHeartbeat ToHeartbeat(string workerId) => new()
    {
        WorkerId = workerId,
        State = State,
        CurrentLoad = CurrentLoad,
        Sessions = [.. Sessions.Select(run => new HeldSession(new(run.SessionId), new(run.AssignmentId), run.Waits == true))],
        SharedLogins = [.. SharedLogins.Select(login => new SharedLoginReport(login.LoginId, login.Host, login.HostDigest, login.SharingTokens))],
    };
}

/// <summary>A run in a heartbeat. It is no <see cref="IApiRequest"/>, because a worker may send more fields.</summary>
internal sealed record ReportedRun(
    long SessionId, string AssignmentId, [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] bool? Waits = null);

internal sealed record ReportedLogin : IApiRequest
{
    [Required, Range(1, int.MaxValue), Description("A number that identifies the login on this worker")]
    public int LoginId { get; init; }

    [Required, Name(InventoryHost.MaxNameLength), Description("The host's name in the inventory")]
    public string Host { get; init; } = "";

    [Required, Name(WorkerRequestValidator.MaxNameLength), Description("A hash of the SSH settings of the host and its jump hosts")]
    public string HostDigest { get; init; } = "";

    [Required, NameList(SharedLoginReport.MaxTokens, SharedLoginReport.MaxTokenLength)]
    [Description("The 'sharing_token' values from the leases of the keys that the login used")]
    public ImmutableArray<string> SharingTokens { get; init; } = [];
}
