using Cavra.Actors.Sessions;

namespace Cavra.Actors.Notifications.Kinds;

/// <summary>Describes what an approval would allow to run. It is sent only to destinations that enable the <c>details</c> setting.</summary>
/// <param name="RequestedBy">The requester and the channel of the request.</param>
/// <param name="Reason">The requester's reason, or empty if none was given.</param>
/// <param name="ExpiresAt">The deadline for the decision.</param>
/// <param name="Steps">The steps that the approval covers.</param>
public sealed record ApprovalNotificationDetails(string RequestedBy, string Reason, DateTimeOffset ExpiresAt, ImmutableArray<NotificationStep> Steps)
{
    /// <summary>The maximum number of steps that a message lists. Additional steps are only counted.</summary>
    public const int MaxSteps = 8;

    /// <summary>The output of the preceding steps. The approval covers only the previews.</summary>
    public ImmutableArray<NotificationStepOutput> PriorStepOutputs { get; init; } = [];
}

/// <summary>The output of a step that ran before the approval was requested.</summary>
/// <param name="Summary">Identifies the step, and how and when it ended.</param>
/// <param name="Output">The last lines of output, with secrets redacted.</param>
public sealed record NotificationStepOutput(string Summary, string Output)
{
    public bool IsPreview { get; init; }

    public bool IsEstimate { get; init; }

    public string Heading => this switch
    {
        { IsEstimate: true } => "Estimated changes:",
        { IsPreview: true } => "Changes to approve:",
        _ => "Output of earlier steps (for context only, not covered by this approval):",
    };
}

/// <summary>A step listed in an approval notification.</summary>
/// <param name="Number">The step's number in the run.</param>
/// <param name="Command">The exact command, formatted for display.</param>
public sealed record NotificationStep(int Number, string Name, string Command, ImmutableArray<string> Hosts)
{
    private const int MaxListedHosts = 10;

    public StepEffect? Effect { get; init; }

    /// <summary>Whether people know the step by its number.</summary>
    public bool IsNumbered { get; init; } = true;

    /// <summary>A one-line summary with the step's number, name, hosts and effect.</summary>
    public string Summary
    {
        get
        {
            var effect = Effect is null ? "" : $" ({Effect.ToSummary()})";
            var heading = IsNumbered ? $"Step {Number}: {Name}" : Name;
            if (Hosts.IsDefaultOrEmpty) return $"{heading}{effect}";
            var more = Hosts.Length > MaxListedHosts ? $" and {Hosts.Length - MaxListedHosts} more" : "";
            return $"{heading}, on {string.Join(", ", Hosts.Take(MaxListedHosts))}{more}{effect}";
        }
    }
}
