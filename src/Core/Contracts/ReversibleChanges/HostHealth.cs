using System.Text.Json.Serialization;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Sessions;

/// <summary>What a failed health check does in a run whose rollback nobody requested.</summary>
[GenerateSerializer, Alias("cavra.on-unhealthy")]
[JsonConverter(typeof(SnakeCaseEnumConverter<OnUnhealthy>))]
public enum OnUnhealthy
{
    /// <summary>Give running services time, and roll back only if that can help.</summary>
    Wait,

    /// <summary>Pause, so that the requester can keep the change, check again or roll back.</summary>
    Ask,
}

/// <summary>Why a default rollback leaves a host's changes in place.</summary>
[GenerateSerializer, Alias("cavra.keep-reason")]
[JsonConverter(typeof(SnakeCaseEnumConverter<KeepReason>))]
public enum KeepReason
{
    /// <summary>A running container has a new image and writable data, which it may have migrated.</summary>
    NewImage,

    /// <summary>A rollback would stop a service that was not running before.</summary>
    Started,

    /// <summary>Only containers that were not running before have failed.</summary>
    NoRegression,

    /// <summary>The services became healthy after the command had failed.</summary>
    Recovered,

    /// <summary>The state of the containers could not be read.</summary>
    Unknown,

    /// <summary>A container was still starting when the wait ended. It may be migrating data, so the run pauses.</summary>
    Starting,
}

/// <summary>The state in which a step left the services of one host.</summary>
[GenerateSerializer, Alias("cavra.host-health"), Immutable]
public sealed record HostHealth
{
    /// <summary>True if a health check failed, and no other command did.</summary>
    [Id(0), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public bool HasFailedCheck { get; init; }

    /// <summary>True if the failed check kept later changes of the command from running.</summary>
    [Id(1), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public bool HasSkippedChanges { get; init; }

    /// <summary>Why a default rollback leaves the changes in place. Omitted if it can roll them back.</summary>
    [Id(2), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public KeepReason? KeepReason { get; init; }
}

/// <summary>The changes on one host that a rollback leaves in place.</summary>
/// <param name="Host">The host's name.</param>
/// <param name="Steps">The steps that made the changes.</param>
/// <param name="Reason">Why they stay.</param>
[GenerateSerializer, Alias("cavra.kept-changes"), Immutable]
public sealed record KeptChanges(string Host, ImmutableArray<int> Steps, KeepReason Reason);
