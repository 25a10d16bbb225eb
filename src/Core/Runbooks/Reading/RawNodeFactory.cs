namespace Cavra.Actors.Runbooks.Reading;

/// <summary>Creates document nodes for Markdown content, each tagged with its source position.</summary>
internal static class RawNodeFactory
{
    public static RawScalar CreateString(SourcePosition mark, string text) => new(mark, ScalarKind.Text, text);

    public static RawScalar CreateTrue(SourcePosition mark) => new(mark, ScalarKind.Boolean, "true");

    public static RawList CreateList(SourcePosition mark, IEnumerable<RawNode> items) => new(mark, [.. items]);

    public static RawMap CreateMap(SourcePosition mark, params IEnumerable<(string Name, RawNode? Value)> fields)
    {
        var entries = fields.Where(f => f.Value is not null).Select(f => new RawField(f.Value!.Mark, f.Name, f.Value)).ToList();
        return new RawMap(mark, entries);
    }

    /// <summary>Shifts the positions of a node that was parsed from a fragment so that they refer to the full document.</summary>
    public static RawNode OffsetPositions(RawNode node, SourcePosition offset)
    {
        var mark = new SourcePosition(node.Mark.Line + offset.Line - 1, node.Mark.Column + offset.Column - 1);
        return node switch
        {
            RawList list => list with { Mark = mark, Items = [.. list.Items.Select(i => OffsetPositions(i, offset))] },
            RawMap map =>
                map with { Mark = mark, Fields = [.. map.Fields.Select(f => f with { Mark = mark, Value = OffsetPositions(f.Value, offset) })] },
            _ => node with { Mark = mark },
        };
    }
}
