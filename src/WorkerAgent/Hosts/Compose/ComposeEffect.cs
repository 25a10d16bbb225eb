using Cavra.Actors.Sessions;

namespace Cavra.Actors.WorkerAgent.Hosts.Compose;

/// <summary>What one Compose command will do.</summary>
internal sealed class ComposeEffect
{
    internal const string Unchanged = "unchanged";
    internal const string NotKnownYet = "not known yet";
    internal const string Delete = "delete";

    internal List<MatchEntry> Entries { get; } = [];

    internal List<string> Notes { get; } = [];

    /// <summary>The containers that are removed or replaced, with the files that they have written.</summary>
    internal List<ComposeContainer> Discarded { get; } = [];

    /// <summary>Why the command will fail, or null.</summary>
    internal string? Failure { get; set; }

    /// <summary>Why the effect cannot be known, or null.</summary>
    internal string? Obstacle { get; set; }

    /// <summary>Whether this command or an earlier one pulls an image whose digest Compose did not report.</summary>
    internal bool HasUnknownDigests { get; set; }

    /// <summary>Whether the effect of an earlier command cannot be known, as that of a build.</summary>
    internal bool FollowsUnknownCall { get; init; }

    /// <param name="key">The image to which the command is held, as <c>compose-probe.sh</c> describes.</param>
    internal void Add(string action, string text, string key = "-") => Entries.Add(new(text, 0, action, $"{action} {key}"));
}
