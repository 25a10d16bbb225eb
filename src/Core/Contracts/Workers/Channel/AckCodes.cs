namespace Cavra.Actors.Workers.Channel;

/// <summary>Why the orchestrator did not take a frame: the codes of <see cref="AckFrame.Code"/>, and what a worker does about each.</summary>
public static class AckCodes
{
    /// <summary>Every code.</summary>
    public static ImmutableArray<AckCode> All { get; } =
    [
        new("stale_assignment", false, "The assignment or run is not the current one. Drop the frame and stop what runs of that assignment."),
        new("malformed_frame", false, "The frame cannot be read; `path` and `expected` say where and what would be right. Drop it."),
        new("validation_failed", false, "The frame does not fit the session, e.g. it names a host that the step does not have. Drop it."),
        new("not_found", false, "There is no such session. Drop the frame."),
        new("out_of_order", true, "Output before this frame is missing."),
        new("unavailable", true, "The orchestrator's store cannot be reached."),
        new("overloaded", true, "The orchestrator has too much to do."),
        new("rate_limited", true, "The worker sends too much."),
        new("internal_error", true, "The orchestrator failed over the frame."),
    ];

    /// <summary>Whether nothing is wrong with the frame: all that is not acknowledged is to be sent again, in order, after a pause.</summary>
    public static bool AsksAgain(string? code) => All.Any(c => c.AsksAgain && c.Code == code);
}

/// <summary>A code and what it means.</summary>
/// <param name="Code">On the wire.</param>
/// <param name="AsksAgain">Whether the frame is to be sent again.</param>
/// <param name="Meaning">For people who write workers.</param>
public sealed record AckCode(string Code, bool AsksAgain, string Meaning);
