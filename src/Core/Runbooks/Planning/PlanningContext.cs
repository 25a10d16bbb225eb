using Cavra.Actors.Hosts;
using Cavra.Actors.Policy;
using Cavra.Actors.Runbooks.Hosts;
using Cavra.Actors.Runbooks.Targets;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Runbooks.Planning;

/// <summary>The state that the kinds of target share while one plan is compiled, including the problems that they find.</summary>
internal sealed class PlanningContext(PlanningRequest request, IReadOnlyDictionary<string, string> inputs)
{
    private readonly OrderedDictionary<string, TargetProblems> _problems = new(StringComparer.Ordinal);

    public PlanningRequest Request { get; } = request;

    public IReadOnlyDictionary<string, string> Inputs { get; } = inputs;

    /// <summary>Shared by all steps, because it also limits how many hosts one plan can describe.</summary>
    public StepHostResolver HostResolver { get; } =
        new(request.Inventory.Get<InventoryHost>(), request.Environment) { SkippedHosts = request.SkippedHosts };

    /// <summary>Why a step's preview, rollback or guard cannot work, by step number. Policy's own denial takes precedence.</summary>
    public Dictionary<int, RuleHit> Denials { get; } = [];

    /// <summary>Returns the list of problems with the targets that a step field names.</summary>
    public TargetProblems GetProblems(ApiError code, string stepField)
    {
        if (!_problems.TryGetValue(stepField, out var problems))
            _problems[stepField] = problems = new(code, stepField);
        return problems;
    }

    /// <summary>Lists why steps cannot use their targets.</summary>
    public IEnumerable<Refusal> ListRefusals() =>
        _problems.Values.Prepend(HostResolver.Problems).Select(problems => problems.ToRefusal()).OfType<Refusal>();
}
