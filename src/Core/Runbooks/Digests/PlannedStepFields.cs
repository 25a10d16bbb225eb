using Cavra.Actors.Digests;
using Cavra.Actors.Hosts.Copying;
using Cavra.Actors.Hosts.Guards;
using Cavra.Actors.Hosts.Inspections;
using Cavra.Actors.Hosts.Operations;
using Cavra.Actors.Runbooks.AdHoc;
using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Runbooks.Inputs;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Schema;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Runbooks.Targets;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Digests;

/// <summary>Applies the field definitions in <see cref="StepFieldDefinitions"/> to planned steps: copying, validation, display and hashing.</summary>
public static class PlannedStepFields
{
    private static readonly ImmutableArray<StepField> DisplayFields = [.. StepFieldDefinitions.All.Where(f => f.GetDisplayValues is not null)];
    private static readonly ImmutableArray<StepField> WorkerFields = [.. StepFieldDefinitions.All.Where(f => f.IsInDigest)];
    private static readonly ImmutableArray<StepField> CopiedFields = [.. StepFieldDefinitions.All.Where(f => f.ApplyToPlan is not null)];
    private static readonly NamedValue NotChecked = new("inspection", "not checked, because policy does not allow that before the approval");

    /// <summary>
    /// Returns the fields to display for a step in addition to its command and the resources that it accesses. Returns a default array if
    /// there are none.
    /// </summary>
    public static ImmutableArray<NamedValue> GetDisplayValues(PlannedStep step)
    {
        ImmutableArray<NamedValue>.Builder? displayValues = null;
        foreach (var field in DisplayFields)
        {
            if (field.GetDisplayValues!(step) is { IsDefaultOrEmpty: false } texts)
                (displayValues ??= ImmutableArray.CreateBuilder<NamedValue>()).Add(new(field.Name, string.Join('\n', texts)));
        }

        if (LockoutWarning.AppliesTo(step))
            (displayValues ??= ImmutableArray.CreateBuilder<NamedValue>()).Add(new(LockoutWarning.Field, LockoutWarning.Text));
        if (step.SkipsLocks)
            (displayValues ??= ImmutableArray.CreateBuilder<NamedValue>()).Add(new("lock", "none: other runs can change its targets meanwhile"));
        if (step.Copy is { } copy)
            (displayValues ??= ImmutableArray.CreateBuilder<NamedValue>()).Add(FileCopyCommand.Describe(copy));
        if (step.Cluster?.Files is { } files)
            (displayValues ??= ImmutableArray.CreateBuilder<NamedValue>()).Add(new("local files", $"SHA-256 {files.Sha256}"));
        if (step is { AppliedChange.Probe.PreviewStep: var listStep })
            (displayValues ??= ImmutableArray.CreateBuilder<NamedValue>()).Add(new(PlannedProbe.Field, FormattableString.Invariant($"{listStep}")));
        if (HostChangeItems.Describe(step) is { IsEmpty: false } restored)
            (displayValues ??= ImmutableArray.CreateBuilder<NamedValue>()).Add(new(HostChangeItems.RestoredField, DescribeRestored(step, restored)));
        if (step is { Inspection.IsForbidden: true } or { Inspection.ChecksUndo: false, Rollback.Automatic: true, AllHosts.IsEmpty: false })
            (displayValues ??= ImmutableArray.CreateBuilder<NamedValue>()).Add(NotChecked);
        if (StepConnectorRegistry.GetForStep(step).GetDisplayNotice(step) is { } note)
            (displayValues ??= ImmutableArray.CreateBuilder<NamedValue>()).Add(note);
        foreach (var notice in step.Database is null ? [] : DatabaseStepFields.ListNotices(step))
            (displayValues ??= ImmutableArray.CreateBuilder<NamedValue>()).Add(notice);
        foreach (var user in step.WorkerTarget is null ? [] : TargetKinds.DescribeAccess(step).Users)
            (displayValues ??= ImmutableArray.CreateBuilder<NamedValue>()).Add(new("role", user));
        foreach (var notice in step.TypedFolder is null ? [] : TypedFolderFormatter.ListNotices(step.TypedFolder))
            (displayValues ??= ImmutableArray.CreateBuilder<NamedValue>()).Add(notice);
        return displayValues?.ToImmutable() ?? default;
    }

    /// <summary>Copies fields from the runbook step to the planned step and substitutes input values in them.</summary>
    internal static PlannedStep CopyToPlannedStep(PlannedStep planned, RunbookStep step, IReadOnlyDictionary<string, string> inputs)
    {
        foreach (var field in CopiedFields)
        {
            if (field.GetValues(step) is { IsEmpty: false } texts)
                planned = field.ApplyToPlan!(planned, InputSubstitution.SubstituteInputs(texts, inputs));
        }

        return planned;
    }

    /// <summary>Validates the fields of a planned step after input substitution and returns the error messages.</summary>
    internal static IEnumerable<string> ValidateFields(PlannedStep step) =>
        from field in CopiedFields
        let shape = field.Shape as TextShape ?? (field.Shape as ListShape)?.Item as TextShape
        where shape is not null
        from text in field.GetDisplayValues!(step)
        let problem = ShapeValidator.GetTextError(text, shape with { AllowsInputTemplates = false })
        where problem is not null
        select $"{field.Name}: {problem}";

    /// <summary>
    /// Adds the worker fields to the digest. Writes nothing for a step that has none, so that stored digests stay valid.
    /// </summary>
    internal static void WriteToDigest(DigestWriter digest, PlannedStep step)
    {
        foreach (var field in WorkerFields)
        {
            if ((field.GetDigestValues ?? field.GetDisplayValues)!(step) is { IsDefaultOrEmpty: false } texts)
                digest.WriteString(field.Name).WriteStrings(texts);
        }

        if (step.Copy is { } copy)
            digest.WriteString("copy").WriteStrings(FileCopyCommand.FormatForDigest(copy));
        if (step.Undo is { DeletesKept.IsDefault: false } selected)
            digest.WriteString("deletes kept").WriteStrings(selected.DeletesKept);
        if (step.HostChange?.Probe is { } probe)
        {
            digest.WriteString("probe").WriteStrings(probe.Command.Argv).WriteBoolean(probe.Command.Shell).WriteString(probe.Become);
            digest.WriteBoolean(probe.IsPrivileged).WriteNumber(probe.PreviewStep).WriteString(string.Join(',', probe.EstimatedCalls));
            if (probe.ListsContainers)
                digest.WriteString("containers");
            if (probe.Level > 0)
                digest.WriteString("level").WriteNumber(probe.Level);
        }

        if (step.Inspection is { } inspection)
        {
            digest.WriteString("inspection").WriteStrings([.. inspection.Items.Select(HostChangeItems.FormatItem)]);
            digest.WriteStrings(inspection.Accounts).WriteBoolean(inspection.IsBinding).WriteBoolean(inspection.ChecksUndo);
            if (!inspection.Scripts.IsDefault)
                digest.WriteString(inspection.ScriptReader).WriteStrings([.. inspection.Scripts.Select(FormatScript)]);
            if (!inspection.Searches.IsDefault) digest.WriteStrings([.. inspection.Searches.Select(InspectionScript.FormatSearch)]);
        }

        if (step.AllHosts.Any(host => host.SudoCredential is not null))
            digest.WriteString("sudo").WriteList(step.Hosts, host => digest.WriteString(host.SudoCredential));
        if (step.ChecksPipelines)
            digest.WriteString("pipelines");
        if (step.OnUnhealthy is { } action)
            digest.WriteString("unhealthy").WriteNumber((int)action);
        if (step is not { HostChange: null, Undo: null })
            digest.WriteString("restores").WriteStrings(HostChangeItems.FormatForDigest(step));
    }

    private static string DescribeRestored(PlannedStep step, ImmutableArray<string> restored)
    {
        var text = string.Join('\n', restored);
        var names = (step.Template?.Needs ?? []).Concat(step.Loop?.Item.Needs ?? []).Append("{{item}}");
        return names.Any(name => text.Contains(name, StringComparison.Ordinal)) ? "what the command changes, once its values are known" : text;
    }

    private static string FormatScript(NamedScript script) => $"{script.IsSourced} {script.IsShown} {script.Doubt is null} {script.Path}";
}
