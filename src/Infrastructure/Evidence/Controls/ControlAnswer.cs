namespace Cavra.Actors.Evidence.Controls;

/// <summary>Whether a control held.</summary>
public enum ControlResult
{
    /// <summary>It held.</summary>
    Held,

    /// <summary>It did not.</summary>
    Exception,

    /// <summary>The evidence does not say.</summary>
    Unknown,
}

/// <summary>What a control found of one run, or of one emergency.</summary>
public sealed record ControlAnswer
{
    /// <summary>Whether it held.</summary>
    public required ControlResult Result { get; init; }

    /// <summary>Why, in words.</summary>
    public required string Why { get; init; }

    /// <summary>The run; null for an emergency without one.</summary>
    public long? SessionId { get; init; }

    /// <summary>Where it was, for what belongs to no run; empty otherwise.</summary>
    public string Place { get; init; } = "";

    /// <summary>The ticket.</summary>
    public required string TicketId { get; init; }

    /// <summary>The runbook; empty without a run.</summary>
    public string RunbookId { get; init; } = "";

    /// <summary>Who asked.</summary>
    public required string RequestedBy { get; init; }

    /// <summary>When.</summary>
    public required DateTimeOffset At { get; init; }

    /// <summary>What shows it.</summary>
    public ImmutableArray<Proof> Proofs { get; init; } = [];
}

/// <summary>A signed piece of evidence.</summary>
/// <param name="Source">The event's type, or the member of the archive.</param>
/// <param name="EventId">The event's number; null for a member.</param>
/// <param name="Hash">The event's hash in the chain, or the member's SHA-256; in hex.</param>
/// <param name="What">What it says.</param>
public sealed record Proof(string Source, long? EventId, string Hash, string What);
