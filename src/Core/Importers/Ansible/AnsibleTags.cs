using Cavra.Actors.Runbooks.Reading;

namespace Cavra.Actors.Importers.Ansible;

/// <summary>Tags decide which tasks run. Without a word from the operator all do, but those with the tag never.</summary>
internal static class AnsibleTags
{
    /// <summary>The tags of a play, block or task; a list, or a text with commas.</summary>
    internal static IEnumerable<string> Of(RawMap map) => map["tags"] switch
    {
        RawScalar text => Split(text),
        RawList list => list.Items.OfType<RawScalar>().SelectMany(Split),
        _ => [],
    };

    /// <summary>Makes a step that Ansible would skip one that runs when the operator asks for one of its tags.</summary>
    /// <param name="tags">All tags that the task has, also from around it.</param>
    internal static void Apply(IReadOnlyList<string> tags, RawMap task, DraftStep step, RunbookDraft draft)
    {
        if (tags.FirstOrDefault(t => t.Contains("{{", StringComparison.Ordinal)) is { } template)
            draft.Open(task.Line, $"the tag {template} of the task '{step.Name}'",
                "add a 'when' condition to the step if this tag controls whether it runs");
        if (!tags.Contains("never", StringComparer.Ordinal) || tags.Contains("always", StringComparer.Ordinal)) return;
        IReadOnlyList<string> asked = [.. tags.Where(t => t != "never").Distinct(StringComparer.Ordinal)];
        step.When = string.Join(" || ", (asked.Count > 0 ? asked : ["never"]).Select(t => $"inputs.{Input(t, task.Line, draft)}"));
    }

    private static string Input(string tag, int line, RunbookDraft draft)
    {
        var name = DraftInput.NameOf("tag_" + tag);
        if (!draft.Inputs.Exists(i => i.Name == name))
        {
            draft.Inputs.Add(new DraftInput(line, name)
            {
                Type = "boolean",
                Default = "false",
                Description = $"Whether to run the steps tagged {tag}, which Ansible skips by default",
            });
        }

        return name;
    }

    private static IEnumerable<string> Split(RawScalar text) =>
        text.Text.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
}
