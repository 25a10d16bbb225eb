using Cavra.Actors.Wire;

namespace Cavra.Actors.Workers.Channel;

/// <summary>Why the orchestrator did not take a frame: the codes of <see cref="AckFrame.Code"/>, and what a worker does about each.</summary>
public static class AckCodes
{
    /// <summary>Every code.</summary>
    public static ImmutableArray<AckCode> All { get; } =
    [
        new(ApiError.StaleAssignment, false,
            "The assignment or attempt is no longer current. Drop the frame and stop all commands of that assignment."),
        new(ApiError.MalformedFrame, false,
            "The frame is invalid. `path` gives the location and `expected` describes a valid value. Drop the frame."),
        new(ApiError.ValidationFailed, false,
            "The frame does not match the run. For example, it names a host that the step does not target. Drop the frame."),
        new(ApiError.NotFound, false, "The run was not found. Drop the frame."),
        new(ApiError.OutOfOrder, true, "Earlier output is missing."),
        new(ApiError.Unavailable, true, "The server cannot reach its database."),
        new(ApiError.Overloaded, true, "The server is overloaded."),
        new(ApiError.RateLimited, true, "The worker exceeded its rate limit."),
        new(ApiError.InternalError, true, "An internal error occurred while the server processed the frame."),
    ];

    /// <summary>Whether nothing is wrong with the frame: all that is not acknowledged is to be sent again, in order, after a pause.</summary>
    public static bool AsksAgain(string? code) => All.Any(c => c.AsksAgain && c.Code == code);
}

/// <summary>A code and what it means.</summary>
/// <param name="Code">On the wire.</param>
/// <param name="AsksAgain">Whether the frame is to be sent again.</param>
/// <param name="Meaning">For people who write workers.</param>
public sealed record AckCode(string Code, bool AsksAgain, string Meaning);
