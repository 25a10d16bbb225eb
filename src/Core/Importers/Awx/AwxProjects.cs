using Cavra.Actors.Runbooks.Reading;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Importers.Awx;

/// <summary>
/// Maps AWX projects, the repositories that hold playbooks, to folders. An export does not include project files, so the user must place
/// each folder next to the runbooks.
/// </summary>
internal sealed class AwxProjects(RawMap export)
{
    private readonly List<(AwxKey Key, RawMap Project)> _projects =
        [.. ((export["projects"] as RawList)?.Items ?? []).OfType<RawMap>().Select(p => (AwxKey.OfObject(p), p))];

    private readonly Dictionary<(AwxKey Project, string Branch), AwxFolder> _folders = [];

    /// <summary>The project folders that the imported runbooks reference.</summary>
    internal IEnumerable<AwxFolder> Folders => _folders.Values;

    /// <summary>Returns the folder for a template's playbook, or null if the template has no project.</summary>
    internal AwxFolder? Of(RawMap template)
    {
        if (AwxKey.Of(template["project"]) is not { } key) return null;
        var (found, project) = _projects.Find(p => p.Key.Fits(key));
        var branch = template.Text("scm_branch") ?? "";
        if (project?.Text("scm_branch") == branch) branch = "";
        if (_folders.TryGetValue((found ?? key, branch), out var folder)) return folder;
        var name = ImportedRunbook.IdOf($"{key.Name} {branch}")["rb-".Length..];
        var free = name;
        for (var i = 2; _folders.Values.Any(f => f.Path == free); i++) free = $"{name}-{i}";
        return _folders[(found ?? key, branch)] = new AwxFolder(free, Get(project, branch, free));
    }

    /// <summary>Returns the command or instruction that fetches a project's files into the folder.</summary>
    private static string Get(RawMap? project, string branch, string folder)
    {
        if (project?.Text("scm_url") is not { } url) return $"copy them to {folder}";
        var address = AwxSecrets.Address(url);
        if (project.Text("scm_type") is not "git") return $"copy them from {address} to {folder}";
        branch = branch.Length > 0 ? branch : project.Text("scm_branch") ?? "";
        // `scm_branch` may name a branch, a tag or a commit.
        var state = branch.Length > 0 ? $" && git -C {folder} checkout {ShellQuoting.Quote(branch)}" : "";
        return $"git clone --recurse-submodules {ShellQuoting.Quote(address)} {folder}{state}";
    }
}

/// <summary>A project folder that must be placed next to the imported runbooks.</summary>
/// <param name="Get">The command or instruction that fetches the folder's files.</param>
internal sealed record AwxFolder(string Path, string Get);
