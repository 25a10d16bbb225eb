using Cavra.Actors.Runbooks.Reading;

namespace Cavra.Actors.Runbooks.Pages;

/// <summary>Creates document nodes for Markdown content, each tagged with its source position.</summary>
internal static class Raw
{
    public static RawScalar Text(Mark mark, string text) => new(mark, ScalarKind.Text, text);

    public static RawScalar Yes(Mark mark) => new(mark, ScalarKind.Boolean, "true");

    public static RawList List(Mark mark, IEnumerable<RawNode> items) => new(mark, [.. items]);

    public static RawMap Map(Mark mark, params IEnumerable<(string Name, RawNode? Value)> fields)
    {
        var all = fields.Where(f => f.Value is not null).Select(f => new RawField(f.Value!.Mark, f.Name, f.Value)).ToList();
        return new RawMap(mark, all);
    }

    /// <summary>Shifts the positions of a node that was parsed from a fragment so that they refer to the full document.</summary>
    public static RawNode Moved(RawNode node, Mark by)
    {
        var mark = new Mark(node.Mark.Line + by.Line - 1, node.Mark.Column + by.Column - 1);
        return node switch
        {
            RawList list => list with { Mark = mark, Items = [.. list.Items.Select(i => Moved(i, by))] },
            RawMap map => map with { Mark = mark, Fields = [.. map.Fields.Select(f => f with { Mark = mark, Value = Moved(f.Value, by) })] },
            _ => node with { Mark = mark },
        };
    }
}
