using Cavra.Actors.Importers.Awx;
using Cavra.Actors.Runbooks.Reading;

namespace Cavra.Actors.Importers.Ansible;

/// <summary>The location of a playbook that a runbook runs unchanged.</summary>
/// <param name="Folder">The directory to run Ansible in, relative to the runbook.</param>
/// <param name="Playbook">The playbook's path, relative to the folder.</param>
internal sealed record PlaybookLocation(string Folder, string Playbook);

/// <summary>Creates a runbook with one <c>connector: ansible</c> step that runs a playbook without converting its tasks.</summary>
internal static class UnchangedPlaybookImporter
{
    internal static RunbookDraft Import(RawList root, PlaybookLocation location)
    {
        var (plays, file) = (root.Items.OfType<RawMap>().ToList(), Path.GetFileName(location.Playbook));
        var title = plays.Select(play => play.GetText("name")).FirstOrDefault(name => name is not null) ?? Path.GetFileNameWithoutExtension(file);
        var draft = new RunbookDraft($"Runs the Ansible playbook {file} unchanged.", file, title);
        var command = new AwxPlaybookCommandBuilder(draft);
        command.AddArguments(location.Playbook);
        var prompts = plays.SelectMany(play => (play["vars_prompt"] as RawList)?.Items ?? []).OfType<RawMap>();
        foreach (var prompt in prompts.DistinctBy(prompt => prompt.GetText("name"), StringComparer.Ordinal))
            AddPrompt(prompt, command, draft);
        draft.Steps.Add(new DraftStep(root.Line, "Run " + file)
        {
            PlaybookFolder = location.Folder,
            Arguments = command.Arguments,
            Credentials = command.Credentials,
            Hosts = FindSelector(plays) ?? draft.GetOrAddHostsInput(root.Line),
            // Use a single wave, so that only the playbook's `serial` divides the hosts.
            Rollout = new DraftRollout(AtOnce: "100%"),
            Timeout = "1h",
        });
        return draft;
    }

    /// <summary>Turns a prompt into an input, or into a credential if Ansible would hide the answer.</summary>
    private static void AddPrompt(RawMap prompt, AwxPlaybookCommandBuilder command, RunbookDraft draft)
    {
        if (prompt.GetText("name") is not { } name)
            return;
        if (prompt.GetText("encrypt") is { } hash)
            draft.AddOpenPoint(prompt.Line, $"{name}: encrypt: {hash}", "Ansible does not hash -e values, so provide a value that is already hashed");
        if (prompt["private"] is not RawScalar { IsFalsy: true })
        {
            command.SetSecretVariable(name, prompt.Line);
            return;
        }

        var defaultValue = AwxVariableParser.HasTemplate(prompt.GetText("default") ?? "") ? null : prompt.GetText("default");
        var input = new DraftInput(prompt.Line, DraftInput.SanitizeName(name))
        {
            Default = defaultValue,
            IsRequired = defaultValue is null,
            Description = prompt.GetText("prompt"),
        };
        draft.Inputs.Add(input);
        command.SetInputVariable(name, input);
    }

    /// <summary>Returns a selector for the hosts of all plays, or null if the operator must select them.</summary>
    private static string? FindSelector(List<RawMap> plays)
    {
        var patterns = plays.Select(play => play["hosts"] is RawList list
                ? string.Join(',', list.Items.OfType<RawScalar>().Select(host => host.Text))
                : play.GetText("hosts") ?? "")
            .Where(pattern => !AnsibleHostPatternConverter.IsLocalhost(pattern)).Distinct(StringComparer.Ordinal).ToList();
        // An imported playbook has unknown hosts, and one play's exclusions must not apply to another play.
        var canCombine = !patterns.Contains("") && (patterns.Count == 1 || !patterns.Exists(pattern => pattern.AsSpan().ContainsAny('!', '&')));
        return canCombine ? AnsibleHostPatternConverter.ToSelector(string.Join(',', patterns)) : null;
    }
}
