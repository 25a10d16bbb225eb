using Cavra.Actors.Hosts.TrailingReads;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Hosts.Health;

/// <summary>Which parts of a command have failed.</summary>
public sealed record CommandFailure
{
    /// <summary>Whether a health request, such as <c>curl</c>, has failed.</summary>
    public bool HasFailedRequest { get; init; }

    /// <summary>Whether <c>docker compose up</c> has failed, which it also does for an unhealthy container.</summary>
    public bool HasFailedDeployment { get; init; }

    /// <summary>Whether another change or a configuration test has failed.</summary>
    public bool HasOtherFailure { get; init; }

    public bool HasSkippedChanges { get; init; }

    /// <summary>Describes a command that has not succeeded.</summary>
    /// <param name="marks">What the command printed through <see cref="ProgressMarkScript"/>.</param>
    public static CommandFailure FromMarks(StepCommand command, IReadOnlyList<(int Part, int PreviousExitCode)> marks)
    {
        var parts = CommandPartReader.Read(command).Parts;
        List<int> started = [0, .. marks.Select(mark => mark.Part)];
        if (started.Exists(index => index >= parts.Count))
            return new() { HasOtherFailure = true };
        var failed = started.Where((_, position) => HasFailed(position)).Select(index => parts[index]).ToList();
        var skipped = parts.Where((_, index) => !started.Contains(index));
        return new()
        {
            HasFailedRequest = failed.Exists(part => part.Kind == CommandPartKind.HealthRequest),
            HasFailedDeployment = failed.Exists(part => part.IsDeployment),
            HasOtherFailure = failed.Exists(IsOther),
            HasSkippedChanges = skipped.Any(part => part is { Kind: CommandPartKind.Change, IsFallback: false }),
        };

        bool HasFailed(int position)
        {
            if (position == marks.Count)
                return true;
            // As in `rm FILE || true`.
            var isHandled = parts[started[position + 1]].Joiner == "||" && !parts[started[^1]].IsFallback;
            return marks[position].PreviousExitCode != 0 && !isHandled;
        }
    }

    /// <summary>A fallback such as <c>|| exit 1</c> only passes on the failure before it.</summary>
    private static bool IsOther(CommandPart part) =>
        part is { Kind: CommandPartKind.Change, IsDeployment: false } or { Kind: CommandPartKind.Test, IsFallback: false };
}
