using Cavra.Actors.Runbooks.Reading;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Importers.Awx;

/// <summary>
/// Projects: the repositories in which playbooks lie. An export does not have their files, so each becomes a folder that a person puts beside the
/// runbooks.
/// </summary>
internal sealed class AwxProjects(RawMap export)
{
    private readonly List<(AwxKey Key, RawMap Project)> _projects =
        [.. ((export["projects"] as RawList)?.Items ?? []).OfType<RawMap>().Select(p => (AwxKey.OfObject(p), p))];

    private readonly Dictionary<(AwxKey Project, string Branch), AwxFolder> _folders = [];

    /// <summary>The folders that runbooks need.</summary>
    internal IEnumerable<AwxFolder> Folders => _folders.Values;

    /// <summary>The folder for a template's playbook; null when the template has no project.</summary>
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

    /// <summary>How its files come there.</summary>
    private static string Get(RawMap? project, string branch, string folder)
    {
        if (project?.Text("scm_url") is not { } url) return $"copy them to {folder}";
        var address = AwxSecrets.Address(url);
        if (project.Text("scm_type") is not "git") return $"copy them from {address} to {folder}";
        branch = branch.Length > 0 ? branch : project.Text("scm_branch") ?? "";
        // A branch, a tag or a commit.
        var state = branch.Length > 0 ? $" && git -C {folder} checkout {ShellQuoting.Quote(branch)}" : "";
        return $"git clone --recurse-submodules {ShellQuoting.Quote(address)} {folder}{state}";
    }
}

/// <summary>A folder that belongs beside the runbooks.</summary>
/// <param name="Path">The folder.</param>
/// <param name="Get">How its files come there.</param>
internal sealed record AwxFolder(string Path, string Get);
