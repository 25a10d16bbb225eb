using Cavra.Actors.Runbooks.Digests;
using Cavra.Actors.Runbooks.Inputs;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.StepData;

/// <summary>
/// Substitutes outputs of earlier steps into a step's commands. The plan shows the output names. Once the earlier steps have run, the
/// session and the worker each substitute the values independently, using the same quoting rules as for inputs.
/// </summary>
public static class StepTemplates
{
    private const string Prefix = "steps.";

    /// <summary>Returns the distinct step outputs that a command's templates refer to.</summary>
    public static IEnumerable<string> Needs(StepCommand command) =>
        command
            .Argv.SelectMany(InputTemplate.Parse)
            .OfType<TemplatePart.Input>()
            .Select(i => i.Name)
            .Where(IsOfStep)
            .Distinct(StringComparer.Ordinal);

    /// <summary>Returns whether a template name refers to a step output.</summary>
    public static bool IsOfStep(string name) => name.StartsWith(Prefix, StringComparison.Ordinal);

    /// <summary>Returns the step's own outputs that its rollback refers to.</summary>
    public static IEnumerable<string> OwnNeeds(string? stepId, StepCommand rollback) =>
        Needs(rollback).Where(n => n.Split('.')[1] == stepId);

    /// <summary>
    /// Returns whether the step's only unresolved value is its preview result. In a rolling update, that result is known before the first
    /// host starts.
    /// </summary>
    public static bool AwaitsPreviewAlone(PlannedStep step) =>
        step is { Preview.Found: var found, Template: { When: null, Needs: [var only] } } && only == found;

    /// <summary>
    /// Returns the inputs plus a placeholder for each output that is not known yet. Each placeholder's value is its own name.
    /// </summary>
    public static IReadOnlyDictionary<string, string> WithNames(IReadOnlyDictionary<string, string> inputs, IEnumerable<string> needs)
    {
        var names = needs.ToList();
        return names.Count == 0 ? inputs : inputs.Concat(names.Select(n => KeyValuePair.Create(n, n))).ToDictionary(StringComparer.Ordinal);
    }

    /// <summary>Returns the step with output values substituted and its digests recomputed.</summary>
    /// <param name="step">The step as planned, or as substituted for an earlier attempt.</param>
    /// <param name="values">The outputs that the step needs. A missing output is treated as empty.</param>
    /// <param name="hosts">The per-host outputs. They remain placeholders in the returned command.</param>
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

    /// <summary>Returns an error message if the step cannot run with these outputs of earlier steps, or null.</summary>
    /// <param name="hosts">The per-host outputs.</param>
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

    /// <summary>Builds the value for each name in a template. A missing output is treated as empty.</summary>
    private static Dictionary<string, string> Known(StepTemplate template, ImmutableArray<NamedValue> values, IEnumerable<NamedValue> ofHost)
    {
        var known = template.Needs.ToDictionary(n => n, _ => "", StringComparer.Ordinal);
        foreach (var value in ofHost.Concat(template.Inputs).Concat(values.IsDefault ? [] : values))
            known[value.Name] = value.Value;
        FoundArguments.Add(template, known);
        // The step's own outputs remain placeholders in its rollback until the step has run.
        foreach (var own in template.Rollback is { } rollback ? Needs(rollback) : [])
            known.TryAdd(own, own);
        return known;
    }
}
