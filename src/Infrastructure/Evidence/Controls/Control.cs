using Cavra.Actors.Evidence.Bundles;
using Cavra.Actors.Evidence.Verification;

namespace Cavra.Actors.Evidence.Controls;

/// <summary>A question of an auditor, answered from evidence alone. Runs are given one by one, and only those whose bundle is intact.</summary>
public abstract class Control
{
    private readonly List<ControlAnswer> _answers = [];
    private readonly List<string> _unread = [];

    /// <summary>Its name on the command line.</summary>
    public abstract string Name { get; }

    /// <summary>The question.</summary>
    public abstract string Question { get; }

    /// <summary>What was found, of runs and emergencies that it concerns.</summary>
    public IReadOnlyList<ControlAnswer> Answers => _answers;

    /// <summary>Runs that were looked at, also those that it does not concern.</summary>
    public int Runs { get; private set; }

    /// <summary>What the answers are about, in words.</summary>
    public virtual string Things => "changes";

    /// <summary>Whether it can be asked of the runs in one environment.</summary>
    public virtual bool IsOfRuns => true;

    /// <summary>What the answer cannot take into account, in words.</summary>
    public virtual IReadOnlyCollection<string> Limits => [];

    /// <summary>Only runs in this environment; null for all.</summary>
    public string? Environment { get; init; }

    /// <summary>Evidence that could not be read, each with its place and the reason. It may hide exceptions.</summary>
    public IReadOnlyList<string> Unread => _unread;

    /// <summary>Whether all evidence was read and shows no exception.</summary>
    public bool Holds => _unread.Count == 0 && _answers.TrueForAll(a => a.Result == ControlResult.Held);

    /// <summary>The controls.</summary>
    public static ImmutableArray<Func<string?, Control>> All { get; } =
    [
        e => new TwoPeople { Environment = e },
        e => new NoSelfApproval { Environment = e },
        e => new AgentBounds { Environment = e },
        e => new ReviewedEmergencies { Environment = e },
        e => new PolicyChanges { Environment = e },
    ];

    /// <summary>Takes a run.</summary>
    public void Take(RunRecord run)
    {
        var story = new RunStory(run);
        if (Environment is not null && story.Environment != Environment) return;
        Runs++;
        Judge(story);
    }

    /// <summary>Answers what can be known only when all runs were seen.</summary>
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
