using Cavra.Actors.Hosts.Guards;
using Cavra.Actors.Hosts.Operations;
using Cavra.Actors.Hosts.Paths;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Runbooks.StepData;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Hosts;

/// <summary>Plans what an automatic rollback saves once the outputs in its paths are known. The server and the worker each do so.</summary>
internal static class HostChangeFiller
{
    /// <summary>Returns the step with the items of its final commands. Each host saves the items of all.</summary>
    /// <param name="problem">Why the rollback cannot cover the commands, or null.</param>
    public static PlannedStep Fill(PlannedStep step, out string? problem)
    {
        problem = null;
        if (step is not { Template.FillsHostChange: true, HostChange: { } planned })
            return step;

        var filled = planned with { Items = [], IsExpandedOnHost = false };
        foreach (var variant in PerHostOutputResolver.SplitByHostValues(step))
        {
            var effects = HostPreviewRules.AnalyzeForUndo(variant, []);
            var change = HostPreviewRules.CreateChange(variant, effects, TimeSpan.Zero);
            filled = filled with
            {
                Items = filled.Items.AddRange(change.Items.Where(item => !filled.Items.Contains(item))),
                IsExpandedOnHost = filled.IsExpandedOnHost || change.IsExpandedOnHost,
            };
            if ((effects.Problem ?? FindProblem(variant, effects, filled.Items)) is not { } cause)
                continue;
            problem = $"'rollback: auto' cannot undo the step with these values, because {cause}";
            return step;
        }

        return step with { HostChange = filled };
    }

    /// <summary>Returns the step with absolute paths as placeholders, to find out whether paths can make it reversible.</summary>
    public static PlannedStep AssumeAbsolutePaths(PlannedStep step)
    {
        var template = step.Template!;
        var values = StepOutputSubstitution.BuildTemplateValues(template, [.. template.Needs.Select(name => new NamedValue(name, "/" + name))], []);
        return step with { Command = StepLoop.Substitute(StepConnectorRegistry.GetForStep(step), template.Command!, values, template.ForEach) };
    }

    /// <summary>A lockout guard is part of the plan, so a value cannot add one.</summary>
    private static string? FindProblem(PlannedStep step, HostCommandEffects effects, ImmutableArray<HostChangeItem> items)
    {
        if (items.FirstOrDefault(item => HostPaths.IsProtected(item) || AccessFiles.NeedsGuard(item)) is { } vital)
            return $"{vital.Target} {HostPaths.ProtectedReason}";
        if (LoginHome.MayChange(effects.Operations, step.Hosts))
            return "it may change the login user's home directory";
        return HostChangePlanner.FindRestoreProblem(step, effects, items);
    }
}
