using Cavra.Actors.Clouds;
using Cavra.Actors.Runbooks.Clouds.Transfers;
using Cavra.Actors.Runbooks.Digests;
using Cavra.Actors.Runbooks.Hosts;
using Cavra.Actors.Runbooks.Inputs;
using Cavra.Actors.Runbooks.Inputs.Secrets;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.StepData;

/// <summary>
/// Substitutes outputs of earlier steps into a step's commands. The plan shows the output names. Once the earlier steps have run, the
/// session and the worker each substitute the values independently, using the same quoting rules as for inputs.
/// </summary>
public static class StepOutputSubstitution
{
    /// <summary>The stored name of <c>{{run.timestamp}}</c>. It is substituted like an output, and no step can have this ID.</summary>
    public const string Timestamp = "steps.0.timestamp";

    private const string Prefix = "steps.";

    /// <summary>Returns the distinct step outputs that a command's templates refer to.</summary>
    public static IEnumerable<string> GetReferencedOutputs(StepCommand command) =>
        command
            .Argv.SelectMany(InputTemplateParser.Parse)
            .OfType<TemplatePart.InputReference>()
            .Select(i => i.Name)
            .Where(IsStepOutputReference)
            .Distinct(StringComparer.Ordinal);

    /// <summary>Returns whether a template name refers to a step output.</summary>
    public static bool IsStepOutputReference(string name) => name.StartsWith(Prefix, StringComparison.Ordinal) && name != StepLoop.Item;

    /// <summary>Returns the step's own outputs that its rollback refers to.</summary>
    public static IEnumerable<string> GetOwnOutputReferences(string? stepId, StepCommand rollback) =>
        GetReferencedOutputs(rollback).Where(n => n.Split('.')[1] == stepId);

    /// <summary>
    /// Returns whether the step's only unresolved value is its preview result. In a rolling update, that result is known before the first
    /// host starts.
    /// </summary>
    public static bool DependsOnlyOnPreview(PlannedStep step) =>
        step is { Preview.Found: var found, Template: { When: null, Needs: [var only] } } && only == found;

    /// <summary>Returns whether all that the step's commands lack is the run's timestamp.</summary>
    public static bool DependsOnlyOnTimestamp(PlannedStep step) => step.Template is { Needs: [Timestamp] } template
        && (template.Rollback is null || step.StepId is null || !GetOwnOutputReferences(step.StepId, template.Rollback).Any());

    /// <summary>Returns the step that provides an output, or null for the timestamp.</summary>
    public static PlannedStep? FindProducer(IEnumerable<PlannedStep> plan, string name)
    {
        var id = name.Split('.')[1];
        return plan.FirstOrDefault(step => step.StepId == id);
    }

    /// <summary>Returns whether the step repeats its command over a list that has no items.</summary>
    public static bool HasNoItems(StepTemplate template, ImmutableArray<NamedValue> values, IEnumerable<NamedValue> hostValues) =>
        !template.ForEach.IsDefault
        && InputSubstitution.SubstituteInputs(template.ForEach, BuildTemplateValues(template, values, hostValues)).IsEmpty;

    /// <summary>
    /// Returns the inputs plus a placeholder for each output that is not known yet. Each placeholder's value is its own name.
    /// </summary>
    public static IReadOnlyDictionary<string, string> AddOutputPlaceholders(
        IReadOnlyDictionary<string, string> inputs, IEnumerable<string> outputNames)
    {
        var names = outputNames.ToList();
        var placeholders = names.Select(name => KeyValuePair.Create(name, name == Timestamp ? "run.timestamp" : name));
        return names.Count == 0 ? inputs : inputs.Concat(placeholders).ToDictionary(StringComparer.Ordinal);
    }

    /// <summary>Returns the step with output values substituted and its digests recomputed.</summary>
    /// <param name="step">The step as planned, or as substituted for an earlier attempt.</param>
    /// <param name="values">The outputs that the step needs. A missing output is treated as empty.</param>
    /// <param name="hosts">The per-host outputs. They remain placeholders in the returned command.</param>
    public static PlannedStep SubstituteOutputs(
        PlannedStep step, ImmutableArray<NamedValue> values, StepOrigin origin, ImmutableArray<HostValues> hosts = default)
    {
        if (step.Template is not { } template || (template.Needs.IsDefaultOrEmpty && values.IsDefaultOrEmpty))
            return step;
        var substituted = HostChangeFiller.Fill(SubstituteCommands(step, template, values, hosts), out _);
        return substituted with
        {
            Digest = StepDigest.ComputeForStep(substituted, origin),
            RollbackDigest = StepDigest.ComputeForRollback(substituted, origin),
        };
    }

    private static PlannedStep SubstituteCommands(
        PlannedStep step, StepTemplate template, ImmutableArray<NamedValue> values, ImmutableArray<HostValues> hosts)
    {
        var templateValues = BuildTemplateValues(template, values, hosts.IsDefaultOrEmpty
            ? []
            : hosts[0].Values.Select(v => new NamedValue(v.Name, v.Name)));
        var connector = StepConnectorRegistry.GetForStep(step);
        return step with
        {
            Name = template.Name is null ? step.Name : StepNameFormatter.SubstituteStepOutputs(template.Name, values),
            Command = template.Command is { } command ? StepLoop.Substitute(connector, command, templateValues, template.ForEach) : step.Command,
            WorkingDirectory = template.Cwd is { } cwd ? StepDirectory.Fill(cwd, templateValues, !step.AllHosts.IsEmpty) : step.WorkingDirectory,
            HostValues = hosts,
            Values = hosts.IsDefault && step is { Preview: null, Loop: null } ? default : values,
            Rollback = template.Rollback is { } rollback
                ? step.Rollback! with { Command = StepLoop.Substitute(connector, rollback, templateValues, template.ForEach) }
                : step.Rollback,
        };
    }

    /// <summary>Returns an error message if the step cannot run with these outputs of earlier steps, or null.</summary>
    /// <param name="hosts">The per-host outputs.</param>
    public static string? ValidateOutputValues(PlannedStep step, ImmutableArray<NamedValue> values, ImmutableArray<HostValues> hosts)
    {
        if (step.Template is not { } template)
            return null;
        if (DeferredArgumentResolver.ValidateArguments(template, values, hosts) is { } argumentError)
            return argumentError;
        if (template.Needs.IsDefaultOrEmpty && values.IsDefaultOrEmpty)
            return null;
        var outputs = (hosts.IsDefault ? [] : hosts).SelectMany(host => host.Values).Concat(values.IsDefault ? [] : values);
        if (step.Credentials.Any(use => use.SealedValue is not null) && outputs.Any(output => SecretPlaceholder.IsInText(output.Value)))
            return $"An output contains the reserved text {SecretPlaceholder.VariablePrefix}.";
        var connector = StepConnectorRegistry.GetForStep(step);
        var commands = new[] { template.Command, template.Rollback }.OfType<StepCommand>().ToList();
        var problem = (hosts.IsDefaultOrEmpty ? [[]] : hosts.Select(h => h.Values))
            .Select(hostValues => BuildTemplateValues(template, values, hostValues))
            .SelectMany(templateValues => commands.Select(c => StepLoop.Validate(connector, c, templateValues, template.ForEach))
                .Append(template.Cwd is { } cwd ? StepLoop.ValidateDirectory(cwd, templateValues, template.ForEach) : null))
            .FirstOrDefault(p => p is not null);
        if (problem is null && template.FillsHostChange)
            HostChangeFiller.Fill(SubstituteCommands(step, template, values, hosts), out problem);
        if (problem is null && PlannedCloud.From(step.Target) is not null)
        {
            problem = TransferRule.FindProblemWithOutputs(
                SubstituteCommands(step, template, values, hosts),
                () => SubstituteCommands(step, template, [.. template.Needs.Select(name => new NamedValue(name, name))], hosts));
        }

        return problem;
    }

    /// <summary>Builds the value for each name in a template. A missing output is treated as empty.</summary>
    internal static Dictionary<string, string> BuildTemplateValues(
        StepTemplate template, ImmutableArray<NamedValue> values, IEnumerable<NamedValue> hostValues)
    {
        var result = template.Needs.ToDictionary(n => n, _ => "", StringComparer.Ordinal);
        foreach (var value in hostValues.Concat(template.Inputs).Concat(values.IsDefault ? [] : values))
            result[value.Name] = value.Value;
        // A placeholder stays one word.
        foreach (var list in template.Lists.IsDefault ? [] : template.Lists.Where(name => StepOutputReader.ParseList(result[name]) is not null))
            ListInputExpander.AddListToValues(result, list, result[list]);
        DeferredArgumentResolver.AddResolvedArguments(template, result);
        // The step's own outputs remain placeholders in its rollback until the step has run.
        foreach (var outputName in template.Rollback is { } rollback ? GetReferencedOutputs(rollback) : [])
            result.TryAdd(outputName, outputName);
        return result;
    }
}
