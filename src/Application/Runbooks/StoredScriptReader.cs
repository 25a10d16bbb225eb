using Cavra.Actors.Application.Copying;
using Cavra.Actors.Identity;
using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Redaction;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Application.Runbooks;

/// <summary>Reads the scripts that a run's steps name from their stored folders, for approvers and the evidence.</summary>
public sealed class StoredScriptReader(StepFileReader files, PolicyDataProvider policy, RedactionRules redaction)
{
    private const int MaxTotalLength = 4 * NamedScript.MaxShownBytes;

    /// <summary>Returns a default array if the steps name no script.</summary>
    public async Task<ImmutableArray<StoredScript>> ReadAsync(Actor requester, SessionPlan plan, CancellationToken cancellationToken)
    {
        var steps = plan.Steps.Where(step => step.Omitted is null && StepFolder.FindArchive(step) is not null).ToList();
        if (steps.Count == 0) return default;
        var analyzer = new StoredScriptAnalyzer(policy.GetForTenant(requester.Tenant));
        using var redactor = new Redactor(redaction);
        var scripts = new List<StoredScript>();
        var length = 0;
        foreach (var folder in steps.GroupBy(step => StepFolder.FindArchive(step)!))
        {
            if (await files.LoadAsync(requester.Tenant, requester.Subject, folder.Key, cancellationToken) is not { } archive)
            {
                var warning = folder.Key.Size > InputFile.MaxBytes
                    ? $"The scripts of a folder larger than {InputFile.MaxBytes >> 20} MiB are not shown."
                    : "The folder is not stored, so its scripts are not shown.";
                scripts.Add(new() { Path = folder.Key.Name, StepNumbers = [.. folder.Select(step => step.Number)], Warnings = [warning] });
                continue;
            }

            foreach (var script in analyzer.FindScripts(archive, [.. folder]))
            {
                length += script.Text?.Length ?? 0;
                scripts.Add(script.Text is not null && length > MaxTotalLength
                    ? script with { Text = null, Warnings = script.Warnings.Add("It is not shown, because the run's scripts are too long.") }
                    : script with { Text = script.Text is null ? null : redactor.MaskText(script.Text) });
            }
        }

        return scripts.Count == 0 ? default : [.. scripts];
    }
}
