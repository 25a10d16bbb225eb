using Cavra.Actors.Policy.Folders;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Policy.SensitiveReads;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.Plans;

/// <summary>Finds the scripts in a folder that steps name, so that approvers can read them.</summary>
public sealed class StoredScriptAnalyzer(PolicyData policy)
{
    private const int MaxScripts = FolderContent.MaxScripts;

    private readonly CredentialFileDetector _credentials = new(policy.CredentialFiles);

    /// <param name="archive">The folder as a tar archive.</param>
    /// <param name="steps">The steps that have this folder.</param>
    public List<StoredScript> FindScripts(byte[] archive, IReadOnlyList<PlannedStep> steps)
    {
        var files = new FolderContent(archive);
        var found = new OrderedDictionary<string, List<PlannedStep>>(StringComparer.Ordinal);
        foreach (var same in steps.GroupBy(step => (step.Command, step.Rollback?.Command, step.WorkingDirectory)))
        {
            foreach (var path in ListNamedScripts(same.First(), files))
            {
                found.TryAdd(path, []);
                found[path].AddRange(same);
            }
        }

        var scripts = found.Take(MaxScripts).Select(script => Describe(script.Key, files, script.Value)).ToList();
        if (found.Count > MaxScripts)
        {
            var numbers = found.Skip(MaxScripts).SelectMany(script => script.Value).Select(step => step.Number).Distinct().Order();
            var warning = $"This script and any others past the first {MaxScripts} are not shown.";
            scripts.Add(new() { Path = found.GetAt(MaxScripts).Key, StepNumbers = [.. numbers], Warnings = [warning] });
        }

        return scripts;
    }

    private static List<string> ListNamedScripts(PlannedStep step, FolderContent files)
    {
        var directory = StepFolder.IsInCopy(step.WorkingDirectory) ? step.WorkingDirectory[StepFolder.CopyPath.Length..] : "";
        var arguments = step.Command.Argv.Concat(step.Rollback?.Command.Argv ?? []);
        return files.ListNamedScripts(arguments, directory, isPlaybook: StepConnectorRegistry.GetForStep(step).RequiresFolder);
    }

    private StoredScript Describe(string path, FolderContent files, List<PlannedStep> steps)
    {
        var script = new StoredScript { Path = path, StepNumbers = [.. steps.Select(step => step.Number).Order()] };

        // Policy has already decided on the commands of a typed script, and on the premise that approvers can read it.
        if (steps[0].TypedFolder?.Scripts.FirstOrDefault(typed => typed.Name == path) is { } analyzed)
            return script with { Text = analyzed.Value };
        if (_credentials.IsCredentialFile("/" + path) || files.HasPrivateKey(path))
            return script with { Warnings = ["It can contain credentials, so it is not shown."] };
        if (files.FindText(path) is not { } text)
            return script with { Warnings = ["It is too large to show, or is not text."] };
        return script with { Text = text };
    }
}
