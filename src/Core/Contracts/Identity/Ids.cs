using System.Text.Json.Serialization;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Identity;

/// <summary>An ID that is serialized as a JSON string.</summary>
/// <typeparam name="TSelf">The implementing type.</typeparam>
public interface IStringId<TSelf>
    where TSelf : struct, IStringId<TSelf>
{
    /// <summary>The serialized value.</summary>
    string Value { get; }

    /// <summary>Wraps a string that was already validated at the API boundary.</summary>
    static abstract TSelf FromString(string value);
}

/// <summary>A run's ID: an increasing number that is unique within the instance.</summary>
[GenerateSerializer, Alias("cavra.session-id"), Immutable]
[JsonConverter(typeof(SessionIdJsonConverter))]
public readonly record struct SessionId(long Value)
{
    /// <inheritdoc/>
    public override string ToString() => Value.ToString(System.Globalization.CultureInfo.InvariantCulture);
}

/// <summary>The ID of the tenant that owns an object. It always comes from the token, never from a request body.</summary>
[GenerateSerializer, Alias("cavra.tenant-id"), Immutable]
[JsonConverter(typeof(StringIdJsonConverter<TenantId>))]
public readonly record struct TenantId(string Value) : IStringId<TenantId>
{
    /// <inheritdoc/>
    public static TenantId FromString(string value) => new(value);

    /// <inheritdoc/>
    public override string ToString() => Value;
}

/// <summary>A worker's name, which is the subject CN of its certificate.</summary>
[GenerateSerializer, Alias("cavra.worker-id"), Immutable]
[JsonConverter(typeof(StringIdJsonConverter<WorkerId>))]
public readonly record struct WorkerId(string Value) : IStringId<WorkerId>
{
    /// <inheritdoc/>
    public static WorkerId FromString(string value) => new(value);

    /// <inheritdoc/>
    public override string ToString() => Value;
}

/// <summary>
/// The fencing token for one assignment of a run to a worker. It is derived from the run's ID and an increasing counter, so a restarted
/// orchestrator generates the same ID for the same assignment.
/// </summary>
[GenerateSerializer, Alias("cavra.assignment-id"), Immutable]
[JsonConverter(typeof(StringIdJsonConverter<AssignmentId>))]
public readonly record struct AssignmentId(string Value) : IStringId<AssignmentId>
{
    /// <inheritdoc/>
    public static AssignmentId FromString(string value) => new(value);

    /// <summary>Returns the ID of the session's assignment with the given one-based fence number.</summary>
    public static AssignmentId ForSession(SessionId session, int fence) =>
        new(string.Create(System.Globalization.CultureInfo.InvariantCulture, $"asg-{session.Value}-{fence}"));

    /// <inheritdoc/>
    public override string ToString() => Value;
}

/// <summary>An approval task's ID, derived from the run's ID and the approval's position in the run.</summary>
[GenerateSerializer, Alias("cavra.approval-id"), Immutable]
[JsonConverter(typeof(StringIdJsonConverter<ApprovalId>))]
public readonly record struct ApprovalId(string Value) : IStringId<ApprovalId>
{
    /// <inheritdoc/>
    public static ApprovalId FromString(string value) => new(value);

    /// <summary>
    /// Returns the ID of the session's approval with the given one-based ordinal. Approvals that replace expired ones have their own
    /// ordinals.
    /// </summary>
    public static ApprovalId ForSession(SessionId session, int ordinal) =>
        new(string.Create(System.Globalization.CultureInfo.InvariantCulture, $"appr-{session.Value}-{ordinal}"));

    /// <inheritdoc/>
    public override string ToString() => Value;
}
