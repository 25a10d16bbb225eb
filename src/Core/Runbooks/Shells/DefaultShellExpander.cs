using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Reading;

namespace Cavra.Actors.Runbooks.Shells;

/// <summary>Gives the scripts of a document their <see cref="DefaultShell"/>. Stored versions are not read through it.</summary>
internal static class DefaultShellExpander
{
    public static RawNode? Expand(RawNode? node) => node is null ? null : ExpandNode(node);

    private static RawNode ExpandNode(RawNode node) => node switch
    {
        RawList list => list with { Items = [.. list.Items.Select(ExpandNode)] },
        RawMap map => map with { Fields = [.. map.Fields.Select(field => field with { Value = ExpandField(map, field) })] },
        _ => node,
    };

    private static RawNode ExpandField(RawMap map, RawField field) => field switch
    {
        { Name: "prechecks" or "steps" or "postchecks" or "rollback" or StepPreview.Field } => ExpandNode(field.Value),
        { Name: "command", Value: RawScalar { Scalar: ScalarKind.Text } script } when NeedsShell(map, script.Text) =>
            script with { Text = DefaultShell.Apply(script.Text) },
        _ => field.Value,
    };

    /// <summary>An empty script stays empty, so that validation reports it.</summary>
    private static bool NeedsShell(RawMap map, string script) =>
        new RawMapReader(map).GetBoolean("shell") && !string.IsNullOrWhiteSpace(script) && !DefaultShell.IsIrrelevantTo(script);
}
