using Cavra.Actors.Runbooks.Digests;
using Cavra.Actors.Runbooks.Inputs;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.StepData;

/// <summary>
/// Steps whose command needs what earlier steps found. The plan shows the names; when the steps before have run, session and worker put the values in
/// place, each by itself and by the rules of inputs, so that they stay data.
/// </summary>
public static class StepTemplates
{
    private const string Prefix = "steps.";

    /// <summary>Names of earlier steps' outputs in a command's templates.</summary>
    public static IEnumerable<string> Needs(StepCommand command) =>
        command
            .Argv.SelectMany(InputTemplate.Parse)
            .OfType<TemplatePart.Input>()
            .Select(i => i.Name)
            .Where(IsOfStep)
            .Distinct(StringComparer.Ordinal);

    /// <summary>Whether a template's name is that of an earlier step's output.</summary>
    public static bool IsOfStep(string name) => name.StartsWith(Prefix, StringComparison.Ordinal);

    /// <summary>What a step's rollback needs of the step itself.</summary>
    public static IEnumerable<string> OwnNeeds(string? stepId, StepCommand rollback) =>
        Needs(rollback).Where(n => n.Split('.')[1] == stepId);

    /// <summary>Whether nothing of a step in a group is open but what its preview finds, which is known before the group's first host.</summary>
    public static bool AwaitsPreviewAlone(PlannedStep step) =>
        step is { Preview.Found: var found, Template: { When: null, Needs: [var only] } } && only == found;

    /// <summary>Inputs and, in place of values that are not known yet, their names.</summary>
    public static IReadOnlyDictionary<string, string> WithNames(IReadOnlyDictionary<string, string> inputs, IEnumerable<string> needs)
    {
        var names = needs.ToList();
        return names.Count == 0 ? inputs : inputs.Concat(names.Select(n => KeyValuePair.Create(n, n))).ToDictionary(StringComparer.Ordinal);
    }

    /// <summary>The step as it runs: values in place, and the digests of exactly that.</summary>
    /// <param name="step">The step as planned, or as it was filled for an earlier attempt.</param>
    /// <param name="values">What its template needs; one that is not there counts as empty.</param>
    /// <param name="origin">Where the step comes from.</param>
    /// <param name="hosts">What its template needs of each of its hosts; these keep their names in the command.</param>
    public static PlannedStep Fill(PlannedStep step, ImmutableArray<NamedValue> values, StepOrigin origin, ImmutableArray<HostValues> hosts = default)
    {
        if (step.Template is not { } template || (template.Needs.IsDefaultOrEmpty && values.IsDefaultOrEmpty))
            return step;
        var known = Known(template, values, hosts.IsDefaultOrEmpty ? [] : hosts[0].Values.Select(v => new NamedValue(v.Name, v.Name)));
        var connector = StepConnectorTable.Of(step);
        var filled = step with
        {
            Name = template.Name is null ? step.Name : StepNames.WithFound(template.Name, values),
            Command = template.Command is { } command ? connector.Fill(command, known) : step.Command,
            HostValues = hosts,
            Values = hosts.IsDefault && step.Preview is null ? default : values,
            Rollback = template.Rollback is { } rollback ? step.Rollback! with { Command = connector.Fill(rollback, known) } : step.Rollback,
        };
        return filled with { Digest = StepDigest.Of(filled, origin), RollbackDigest = StepDigest.OfRollback(filled, origin) };
    }

    /// <summary>Why a step cannot run with what earlier steps found; null when it can.</summary>
    /// <param name="step">The step as planned.</param>
    /// <param name="values">What they found.</param>
    /// <param name="hosts">What they found on each of its hosts.</param>
    public static string? Problem(PlannedStep step, ImmutableArray<NamedValue> values, ImmutableArray<HostValues> hosts)
    {
        if (step.Template is not { } template)
            return null;
        if (FoundArguments.Problem(template, values, hosts) is { } refused)
            return refused;
        if (template.Needs.IsDefaultOrEmpty && values.IsDefaultOrEmpty)
            return null;
        var connector = StepConnectorTable.Of(step);
        var commands = new[] { template.Command, template.Rollback }.OfType<StepCommand>().ToList();
        return (hosts.IsDefaultOrEmpty ? [[]] : hosts.Select(h => h.Values))
            .Select(own => Known(template, values, own))
            .SelectMany(known => commands.Select(c => connector.ValueProblem(c, known)))
            .FirstOrDefault(p => p is not null);
    }

    /// <summary>The value of each of a template's names; one that is not there counts as empty.</summary>
    private static Dictionary<string, string> Known(StepTemplate template, ImmutableArray<NamedValue> values, IEnumerable<NamedValue> ofHost)
    {
        var known = template.Needs.ToDictionary(n => n, _ => "", StringComparer.Ordinal);
        foreach (var value in ofHost.Concat(template.Inputs).Concat(values.IsDefault ? [] : values))
            known[value.Name] = value.Value;
        FoundArguments.Add(template, known);
        // What the step itself is to find keeps its name in the rollback until then.
        foreach (var own in template.Rollback is { } rollback ? Needs(rollback) : [])
            known.TryAdd(own, own);
        return known;
    }
}
