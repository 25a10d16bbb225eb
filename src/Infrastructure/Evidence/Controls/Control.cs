using Cavra.Actors.Evidence.Bundles;
using Cavra.Actors.Evidence.Verification;

namespace Cavra.Actors.Evidence.Controls;

/// <summary>
/// An audit control: an auditor's question that is answered from evidence alone. Sessions are evaluated one at a time, and only if their
/// bundle is intact.
/// </summary>
public abstract class Control
{
    private readonly List<ControlAnswer> _answers = [];
    private readonly List<string> _unread = [];

    /// <summary>The control's name on the command line.</summary>
    public abstract string Name { get; }

    /// <summary>The audit question that the control answers.</summary>
    public abstract string Question { get; }

    /// <summary>The findings for the sessions, emergencies and other items that the control applies to.</summary>
    public IReadOnlyList<ControlAnswer> Answers => _answers;

    /// <summary>The number of sessions examined, including those that the control does not apply to.</summary>
    public int Runs { get; private set; }

    /// <summary>A plural phrase for the items that the control checks, such as "changes" or "logins".</summary>
    public virtual string Things => "changes";

    /// <summary>Whether the control can be restricted to the sessions of one environment.</summary>
    public virtual bool IsOfRuns => true;

    /// <summary>Descriptions of what the control cannot check.</summary>
    public virtual IReadOnlyCollection<string> Limits => [];

    /// <summary>The environment to restrict the control to, or null for all environments.</summary>
    public string? Environment { get; init; }

    /// <summary>The location of each piece of evidence that could not be read, with the reason. Such evidence may hide violations.</summary>
    public IReadOnlyList<string> Unread => _unread;

    /// <summary>Whether all evidence was read and every finding shows that the control held.</summary>
    public bool Holds => _unread.Count == 0 && _answers.TrueForAll(a => a.Result == ControlResult.Held);

    /// <summary>Factories for the controls that need no external logs. Each takes an optional environment filter.</summary>
    public static ImmutableArray<Func<string?, Control>> All { get; } =
    [
        e => new TwoPeople { Environment = e },
        e => new NoSelfApproval { Environment = e },
        e => new AgentBounds { Environment = e },
        e => new ReviewedEmergencies { Environment = e },
        e => new PolicyChanges { Environment = e },
    ];

    /// <summary>Evaluates the control for a session, unless the environment filter excludes it.</summary>
    public void Take(RunRecord run)
    {
        var story = new RunStory(run);
        if (Environment is not null && story.Environment != Environment) return;
        Runs++;
        Judge(story);
    }

    /// <summary>Completes the evaluation after the last session, adding the findings that depend on the whole archive.</summary>
    public virtual void End(CheckResult archive)
    {
        if (archive.Archive is not { } manifest) return;
        foreach (var run in manifest.Runs.Where(r => r.File != MemberNames.Bundle(r.SessionId)))
            AddUnread($"run {run.SessionId}: its bundle is not in the archive. Get it from {run.File} and check it separately.");
    }

    private protected abstract void Judge(RunStory run);

    private protected void Add(ControlAnswer answer) => _answers.Add(answer);

    private protected void AddUnread(string problem) => _unread.Add(problem);
}
