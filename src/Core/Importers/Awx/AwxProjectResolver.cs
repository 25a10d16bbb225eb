using Cavra.Actors.Runbooks.Reading;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Importers.Awx;

/// <summary>
/// Maps AWX projects, the repositories that hold playbooks, to folders. An export does not include project files, so the user must place
/// each folder next to the runbooks.
/// </summary>
internal sealed class AwxProjectResolver(RawMap export)
{
    private readonly List<(AwxKey Key, RawMap Project)> _projects =
        [.. ((export["projects"] as RawList)?.Items ?? []).OfType<RawMap>().Select(p => (AwxKey.FromObject(p), p))];

    private readonly Dictionary<(AwxKey Project, string Branch), AwxProjectFolder> _folders = [];

    /// <summary>The project folders that the imported runbooks reference.</summary>
    internal IEnumerable<AwxProjectFolder> Folders => _folders.Values;

    /// <summary>Returns the folder for a template's playbook, or null if the template has no project.</summary>
    internal AwxProjectFolder? GetOrAddFolder(RawMap template)
    {
        var key = AwxKey.FromReference(template["project"]);
        if (key is null) return null;
        var (projectKey, project) = _projects.Find(p => p.Key.Matches(key));
        var branch = template.GetText("scm_branch") ?? "";
        if (project?.GetText("scm_branch") == branch) branch = "";
        if (_folders.TryGetValue((projectKey ?? key, branch), out var folder))
            return folder;
        var name = ImportedRunbook.CreateIdFromTitle($"{key.Name} {branch}")["rb-".Length..];
        var uniqueName = name;
        for (var i = 2; _folders.Values.Any(f => f.Path == uniqueName); i++) uniqueName = $"{name}-{i}";
        return _folders[(projectKey ?? key, branch)] = new AwxProjectFolder(uniqueName, BuildFetchInstruction(project, branch, uniqueName));
    }

    /// <summary>Returns the command or instruction that fetches a project's files into the folder.</summary>
    private static string BuildFetchInstruction(RawMap? project, string branch, string folder)
    {
        if (project?.GetText("scm_url") is not { } url)
            return $"copy them to {folder}";
        var address = AwxSecretDetector.RemoveUrlCredentials(url);
        if (project.GetText("scm_type") is not "git") return $"copy them from {address} to {folder}";
        branch = branch.Length > 0 ? branch : project.GetText("scm_branch") ?? "";
        // `scm_branch` may name a branch, a tag or a commit.
        var checkout = branch.Length > 0 ? $" && git -C {folder} checkout {ShellQuoting.Quote(branch)}" : "";
        return $"git clone --recurse-submodules {ShellQuoting.Quote(address)} {folder}{checkout}";
    }
}

/// <summary>A project folder that must be placed next to the imported runbooks.</summary>
/// <param name="FetchInstruction">The command or instruction that fetches the folder's files.</param>
internal sealed record AwxProjectFolder(string Path, string FetchInstruction);
