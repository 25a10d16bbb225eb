using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>
/// Follows a plan step by step, and tells what a rollback after each step would reverse. It applies the rules of <see cref="RollbackBarrier"/>
/// and <see cref="ReleaseRules"/> to a run in which every earlier step has made its change.
/// </summary>
internal sealed class RollbackForecaster(Session session)
{
    private readonly List<Release> _releases = ReleaseRules.List(session);
    private readonly List<PlannedStep> _reversed = [];
    private readonly List<PlannedStep> _others = [];
    private readonly List<PlannedStep> _kept = [];
    private int _position;
    private int _examinedCount;

    /// <summary>Whether any step so far has a rollback, even if only an operator would start it.</summary>
    public bool HasRollbacks { get; private set; }

    /// <summary>Whether a failure would roll back anything.</summary>
    public bool RollsBack => _reversed.Count > 0;

    /// <summary>The changes at which the rollback would pause.</summary>
    public List<PlannedStep> Barriers { get; } = [];

    /// <summary>The changes that would stay, although the rollback does not pause for them.</summary>
    public IReadOnlyList<PlannedStep> Staying => _kept;

    /// <summary>The releases so far.</summary>
    public IEnumerable<Release> Releases => _releases.TakeWhile(release => release.Start.Number <= _position);

    public void AdvanceTo(int number)
    {
        while (_position < number)
        {
            var step = session.Plan.Steps[_position];
            var progress = session.Steps[_position++];
            if (step.Omitted is null && (progress.IsAhead || progress.MayHaveActed))
                Add(step);
        }

        // Analyzing a command is costly, and most runs have nothing to roll back.
        if (!RollsBack)
            return;
        foreach (var step in _others.Skip(_examinedCount))
            Classify(step);
        _examinedCount = _others.Count;
    }

    private void Add(PlannedStep step)
    {
        var isReversed = step.Rollback is not null && !RefusedUndoRules.IsUnsaved(session, step);
        HasRollbacks |= isReversed;
        if (isReversed)
            _reversed.Add(step);
        else
            _others.Add(step);
        if (_releases.Find(release => release.Start.Number == step.Number) is { } started)
            Keep(started);
    }

    private void Keep(Release release)
    {
        _kept.AddRange(_reversed.Where(IsKept).Where(step => !ReloadDetector.IsRestartOrReload(step)));
        _reversed.RemoveAll(IsKept);
        _kept.AddRange(Barriers.Where(step => !FollowsReversed(step)));
        Barriers.RemoveAll(step => !FollowsReversed(step));

        bool IsKept(PlannedStep step) => ReleaseRules.Keeps(session.Plan, release, step);
    }

    private void Classify(PlannedStep step)
    {
        var isIrreversible = IrreversibleChangeRules.WouldBeIrreversible(session, step);
        if (isIrreversible && FollowsReversed(step))
            Barriers.Add(step);
        else if (isIrreversible || (step is { IsChange: true, EnforceReadOnly: false } && ReloadDetector.IsImageCleanup(step)))
            _kept.Add(step);
    }

    private bool FollowsReversed(PlannedStep step) =>
        _reversed.Find(other => other.QueueHost == step.QueueHost) is { } first && first.Number < step.Number;
}
