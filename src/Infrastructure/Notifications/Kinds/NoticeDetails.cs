namespace Cavra.Actors.Notifications.Kinds;

/// <summary>What an approval would let run; only for connectors whose setting <c>details</c> asks for it.</summary>
/// <param name="AskedBy">Who or what asked, and through what.</param>
/// <param name="Reason">Why, in the asker's words; empty when none was given.</param>
/// <param name="ExpiresAt">Until when it can be decided.</param>
/// <param name="Steps">The steps covered.</param>
public sealed record NoticeDetails(string AskedBy, string Reason, DateTimeOffset ExpiresAt, ImmutableArray<NoticeStep> Steps)
{
    /// <summary>Most steps that a message shows; the others are counted.</summary>
    public const int MostSteps = 8;

    /// <summary>What the last steps before it printed: data for approvers, which the approval does not cover.</summary>
    public ImmutableArray<NoticeFinding> Findings { get; init; } = [];
}

/// <summary>What a step before the approval found.</summary>
/// <param name="About">Which step, and how and when it ended.</param>
/// <param name="Output">Its last lines, secrets masked.</param>
public sealed record NoticeFinding(string About, string Output);

/// <summary>A step of an approval.</summary>
/// <param name="Number">Its number in the run.</param>
/// <param name="Name">Its name.</param>
/// <param name="Command">Exactly what runs, as text for people.</param>
/// <param name="Hosts">The hosts on which it runs.</param>
public sealed record NoticeStep(int Number, string Name, string Command, ImmutableArray<string> Hosts)
{
    private const int MostHosts = 10;

    /// <summary>One line: which step, and where.</summary>
    public string Place
    {
        get
        {
            if (Hosts.IsDefaultOrEmpty) return $"Step {Number}: {Name}";
            var more = Hosts.Length > MostHosts ? $" and {Hosts.Length - MostHosts} more" : "";
            return $"Step {Number}: {Name}, on {string.Join(", ", Hosts.Take(MostHosts))}{more}";
        }
    }
}
