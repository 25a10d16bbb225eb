using Cavra.Actors.Runbooks.Reading;

namespace Cavra.Actors.Importers.Ansible;

/// <summary>Translates Ansible tags, which select the tasks to run. By default all tasks run except those tagged <c>never</c>.</summary>
internal static class AnsibleTagTranslator
{
    /// <summary>Returns the tags of a play, block or task, given as either a list or a comma-separated string.</summary>
    internal static IEnumerable<string> ReadTags(RawMap map) => map["tags"] switch
    {
        RawScalar text => SplitTags(text),
        RawList list => list.Items.OfType<RawScalar>().SelectMany(SplitTags),
        _ => [],
    };

    /// <summary>Makes a step tagged <c>never</c> conditional, so that it runs only when the operator selects one of its tags.</summary>
    /// <param name="tags">All tags of the task, including those inherited from its play and blocks.</param>
    internal static void ApplyTagCondition(IReadOnlyList<string> tags, RawMap task, DraftStep step, RunbookDraft draft)
    {
        if (tags.FirstOrDefault(t => t.Contains("{{", StringComparison.Ordinal)) is { } template)
            draft.AddOpenPoint(task.Line, $"the tag {template} of the task '{step.Name}'",
                "add a 'when' condition to the step if this tag controls whether it runs");
        if (!tags.Contains("never", StringComparer.Ordinal) || tags.Contains("always", StringComparer.Ordinal)) return;
        IReadOnlyList<string> selectableTags = [.. tags.Where(t => t != "never").Distinct(StringComparer.Ordinal)];
        step.When = string.Join(
            " || ", (selectableTags.Count > 0 ? selectableTags : ["never"]).Select(t => $"inputs.{GetOrAddTagInput(t, task.Line, draft)}"));
    }

    private static string GetOrAddTagInput(string tag, int line, RunbookDraft draft)
    {
        var name = DraftInput.SanitizeName("tag_" + tag);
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

    private static IEnumerable<string> SplitTags(RawScalar text) =>
        text.Text.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
}
