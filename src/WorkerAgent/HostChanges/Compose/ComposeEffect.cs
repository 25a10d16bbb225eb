using Cavra.Actors.Sessions;

namespace Cavra.Actors.WorkerAgent.HostChanges.Compose;

/// <summary>What one Compose command will do.</summary>
internal sealed class ComposeEffect
{
    internal const string Unchanged = "unchanged";
    internal const string Delete = "delete";

    internal List<MatchEntry> Entries { get; } = [];

    internal List<string> Notes { get; } = [];

    /// <summary>The containers that are removed or replaced, with the files that they have written.</summary>
    internal List<ComposeContainer> Discarded { get; } = [];

    /// <summary>Why the command will fail, or null.</summary>
    internal string? Failure { get; set; }

    /// <summary>Why the effect cannot be known, or null.</summary>
    internal string? Obstacle { get; set; }

    /// <param name="key">The image to which the command is held, as <c>compose-probe.sh</c> describes.</param>
    internal void Add(string action, string text, string key = "-") => Entries.Add(new(text, 0, action, $"{action} {key}"));
}
