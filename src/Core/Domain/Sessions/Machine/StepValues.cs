using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Runbooks.StepData;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>The values that earlier steps currently have for one step.</summary>
internal sealed class StepValues
{
    private readonly Session _session;
    private readonly PlannedStep _step;
    private readonly StepTemplate _template;
    private readonly ImmutableArray<NamedValue> _shared;
    private readonly ImmutableArray<HostValues> _perHost;
    private readonly string? _hostError;

    public StepValues(Session session, PlannedStep step, StepTemplate template)
    {
        _session = session;
        _step = step;
        _template = template;
        _shared = StepDataFold.ResolveValues(session, step);
        _perHost = StepDataFold.ResolveHostValues(session, step, out _hostError);
    }

    /// <summary>Whether the step's commands have exactly these values.</summary>
    public bool AreSubstituted =>
        Progress.IsFilled && Progress.Values.SequenceEqual(_shared) && StepDataFold.AreHostValuesCurrent(_step.HostValues, _perHost);

    /// <summary>Whether the step repeats its command over a list that is empty everywhere.</summary>
    public bool HasNoItems =>
        _perHost.IsDefaultOrEmpty ? StepOutputSubstitution.HasNoItems(_template, _shared, []) : ListHostsWithoutItems().Count == _perHost.Length;

    private StepProgress Progress => _session.Steps[_step.Number - 1];

    public HashSet<string> ListHostsWithoutItems() => _perHost.IsDefault
        ? []
        : [.. _perHost.Where(host => StepOutputSubstitution.HasNoItems(_template, _shared, host.Values)).Select(host => host.Host)];

    /// <summary>Describes the first value that no step has provided, or returns null.</summary>
    public string? FindMissing()
    {
        var known = _shared.Concat(_perHost.IsDefaultOrEmpty ? [] : _perHost[0].Values).Select(value => value.Name);
        if (_hostError is not null || _template.Needs.Except(known, StringComparer.Ordinal).FirstOrDefault() is not { } missing)
            return _hostError;
        return $"{missing} is not available: the step that provides it did not run or did not succeed";
    }

    /// <summary>Returns why the step cannot run with these values, or null.</summary>
    public string? Validate() => StepOutputSubstitution.ValidateOutputValues(_step, _shared, _perHost);

    /// <summary>Other values make another attempt, which no earlier approval covers.</summary>
    public StepFilled ToEvent()
    {
        var isNewAttempt = Progress.IsFilled || _session.IsStepApproved(_step.Number, Progress.Attempt);
        return new() { Step = _step.Number, Attempt = Progress.Attempt + (isNewAttempt ? 1 : 0), Values = _shared };
    }
}
