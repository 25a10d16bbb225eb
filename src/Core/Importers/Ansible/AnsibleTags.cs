using Cavra.Actors.Runbooks.Reading;

namespace Cavra.Actors.Importers.Ansible;

/// <summary>Translates Ansible tags, which select the tasks to run. By default all tasks run except those tagged <c>never</c>.</summary>
internal static class AnsibleTags
{
    /// <summary>Returns the tags of a play, block or task, given as either a list or a comma-separated string.</summary>
    internal static IEnumerable<string> Of(RawMap map) => map["tags"] switch
    {
        RawScalar text => Split(text),
        RawList list => list.Items.OfType<RawScalar>().SelectMany(Split),
        _ => [],
    };

    /// <summary>Makes a step tagged <c>never</c> conditional, so that it runs only when the operator selects one of its tags.</summary>
    /// <param name="tags">All tags of the task, including those inherited from its play and blocks.</param>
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
