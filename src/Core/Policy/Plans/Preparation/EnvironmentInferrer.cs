using Cavra.Actors.Hosts;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Hosts;
using Cavra.Actors.Runbooks.Inputs;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;
using Cavra.Actors.Targets;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Policy.Plans.Preparation;

/// <summary>
/// Finds the only environment in which a runbook can run. An environment is ruled out only if a step that always runs lacks its
/// targets there, so that a doubt leads to a question and never to a run in the wrong place.
/// </summary>
public sealed class EnvironmentInferrer(TargetInventory inventory, IReadOnlyDictionary<string, long> fileSizes)
{
    /// <summary>Returns the environment, or else a refusal that lists the choices.</summary>
    public (TargetEnvironment? Environment, Refusal? Refusal) Infer(Runbook runbook, PlanRequest request)
    {
        var candidates = request.InferAmong.IsDefault ? [] : runbook.Environments.Intersect(request.InferAmong).ToList();
        var possible = candidates.FindAll(environment => HasAllTargets(runbook.ForEnvironment(environment), request, environment));
        if (possible is [var only]) return (only, null);
        if (request.Command is not { } command)
            return (null, CreateRefusal($"{runbook.RunbookId} supports several environments", possible.Count > 0 ? possible : runbook.Environments));
        // The plan for the closest environment says which target is wrong, and cannot start.
        if (possible.Count == 0 && candidates.Count > 0) return (FindClosest(command, candidates), null);
        return (null, CreateRefusal("The command can run in several environments", possible.Count > 0 ? possible : runbook.Environments));
    }

    private static Refusal CreateRefusal(string subject, IReadOnlyList<TargetEnvironment> choices)
    {
        var names = string.Join(", ", choices.Select(environment => environment.ToWireName()));
        return Refusal.Create(ApiError.EnvironmentProfileNotDerivable, $"{subject} ({names}). Select one with 'environment'.")
            .WithExtra("environments", names).WithCause(RefusalCause.ForEnvironments(CauseKinds.EnvironmentChoice, choices));
    }

    private bool HasAllTargets(Runbook runbook, PlanRequest request, TargetEnvironment environment)
    {
        var inputs = InputValueValidator.ValidateInputs(runbook.Inputs, request.InputsJson, fileSizes, runbook.Arguments);
        var steps = runbook.EnumerateAllSteps().Select(s => s.Step).Where(step => step.When is null).ToList();
        return Resolve(steps.Select(step => step.Wave?.Hosts ?? step.Hosts)).All(selector => HasHosts(selector, environment))
            && steps.SelectMany(step => step.ListNamedTargets()).Distinct().All(HasTarget);

        bool HasTarget(TargetReference target) =>
            Resolve([[target.Name]]).All(name => inventory.Find(target.Kind, name)?.Environment == environment);

        // Skips the targets whose values are not known yet.
        IEnumerable<string> Resolve(IEnumerable<ImmutableArray<string>> targets) => targets
            .Where(terms => !terms.IsEmpty
                && InputTemplateParser.GetReferencedNames(terms).All(name => inputs.IsValid && inputs.Values.ContainsKey(name)))
            .Select(terms => string.Join(", ", InputSubstitution.SubstituteInputs(terms, inputs.Values))).Distinct(StringComparer.Ordinal);
    }

    private bool HasHosts(string selector, TargetEnvironment environment) =>
        HostSelector.SelectHosts(selector, inventory.Get<InventoryHost>(), environment).HasMatches;

    /// <summary>Returns the environment that has most of the command's targets, or else the most targets of the same kinds.</summary>
    private TargetEnvironment FindClosest(AdHocCommand command, List<TargetEnvironment> candidates)
    {
        var names = command.GetAllCommands().SelectMany(c => c.Hosts).SelectMany(term => term.Split(',', StringSplitOptions.TrimEntries)).ToList();
        var hosts = inventory.Get<InventoryHost>();
        var kinds = command.ListNamedTargets().Select(target => target.Kind).ToList();
        return candidates.MaxBy(environment => (
            names.Count(name => hosts.GetValueOrDefault(name)?.Environment == environment),
            inventory.ListAll().Count(target => target.Environment == environment && kinds.Contains(target.Kind)),
            hosts.Values.Count(host => host.Environment == environment)));
    }
}
