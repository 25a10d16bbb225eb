using YamlDotNet.Core;
using YamlDotNet.Core.Events;

namespace Cavra.Actors.Runbooks.Reading;

/// <summary>The limits and rules of a YAML dialect.</summary>
/// <param name="MaxNodes">The maximum number of nodes. Each alias counts as a copy of its target, which stops alias bombs.</param>
/// <param name="ResolveScalar">Assigns a type to a scalar, which the reader passes in as text.</param>
internal sealed record YamlTreeOptions(int MaxDepth, int MaxNodes, Func<RawScalar, RawNode> ResolveScalar)
{
    public bool AllowTags { get; init; }

    /// <summary>
    /// If set, the reader adds duplicate keys and common authoring mistakes to this list and continues. If null, a duplicate key throws an
    /// exception.
    /// </summary>
    public ProblemList? Problems { get; init; }
}

/// <summary>Reads one YAML document into raw nodes. Aliases are resolved. A merge key (<c>&lt;&lt;</c>) is an ordinary key.</summary>
internal sealed class YamlTree
{
    private readonly Dictionary<string, (RawNode Node, int Count)> _anchors = new(StringComparer.Ordinal);
    private readonly YamlTreeOptions _options;
    private readonly Scanner _scanner;
    private readonly Parser _parser;
    private int _nodes;

    private YamlTree(string text, YamlTreeOptions options)
    {
        _options = options;
        _scanner = new Scanner(new StringReader(text), skipComments: true);
        _parser = new Parser(_scanner);
    }

    /// <summary>Returns the root node, or null if the text contains no document.</summary>
    /// <exception cref="TreeException">The document is invalid or exceeds a limit.</exception>
    public static RawNode? Read(string text, YamlTreeOptions options)
    {
        var tree = new YamlTree(text, options);
        try
        {
            return tree.ReadDocument();
        }
        catch (Exception error)
            when (error is YamlException or ArgumentException or InvalidOperationException or OverflowException or FormatException)
        {
            // The YAML scanner throws general exception types for some malformed escapes and unclosed brackets.
            var (mark, message) = YamlProblem.Of(text, error, At(tree._scanner.CurrentPosition));
            throw new TreeException(TreeError.Syntax, mark, message, error);
        }
    }

    private RawNode? ReadDocument()
    {
        _parser.Consume<StreamStart>();
        if (_parser.TryConsume<StreamEnd>(out _))
            return null;
        _parser.Consume<DocumentStart>();
        var root = ReadNode(0);
        _parser.Consume<DocumentEnd>();
        if (_parser.Accept<DocumentStart>(out var second))
            throw new TreeException(TreeError.MultipleDocuments, At(second.Start));
        return root;
    }

    private RawNode ReadNode(int depth)
    {
        var mark = At(_parser.Current!.Start);
        if (depth > _options.MaxDepth)
            throw new TreeException(TreeError.TooDeep, mark);
        if (_parser.TryConsume<AnchorAlias>(out var alias))
            return Resolve(alias, mark);
        if (_parser.Current is not NodeEvent node)
            throw new TreeException(TreeError.UnexpectedContent, mark);
        var tag = node.Tag.IsEmpty || node.Tag.IsNonSpecific ? "" : node.Tag.Value;
        if (tag.Length > 0 && !_options.AllowTags)
            throw new TreeException(TreeError.TagNotAllowed, mark, tag);

        var nodesBefore = _nodes;
        Count(1, mark);
        var result = node switch
        {
            Scalar => ReadScalar(mark, tag),
            SequenceStart => ReadList(mark, depth),
            _ => ReadMap(mark, depth),
        };
        if (!node.Anchor.IsEmpty)
            _anchors[node.Anchor.Value] = (result, _nodes - nodesBefore);
        return result;
    }

    private RawNode Resolve(AnchorAlias alias, Mark mark)
    {
        if (!_anchors.TryGetValue(alias.Value.Value, out var target))
            throw new TreeException(TreeError.UndefinedAlias, mark, alias.Value.Value);
        Count(target.Count, mark);
        return target.Node;
    }

    private void Count(int nodes, Mark mark)
    {
        _nodes += nodes;
        if (_nodes > _options.MaxNodes)
            throw new TreeException(TreeError.TooManyNodes, mark);
    }

    private RawList ReadList(Mark mark, int depth)
    {
        _parser.Consume<SequenceStart>();
        var items = new List<RawNode>();
        while (!_parser.TryConsume<SequenceEnd>(out _))
        {
            if (_parser.Current is Scalar { Style: ScalarStyle.Plain } word && YamlProblem.OfWord(word.Value) is { } problem)
                _options.Problems?.Add(At(word.Start), "", problem);
            items.Add(ReadNode(depth + 1));
        }

        return new RawList(mark, items);
    }

    private RawMap ReadMap(Mark mark, int depth)
    {
        // An implicit pair inside a list, such as `[a: b]`, has no position, so use the position of its key.
        var isPair = _parser.Consume<MappingStart>() is { Start.Index: 0 } && _nodes > 1 && _options.Problems is not null;
        mark = isPair ? At(_parser.Current!.Start) : mark;
        var fields = new List<RawField>();
        var seen = new HashSet<string>(StringComparer.Ordinal);
        while (!_parser.TryConsume<MappingEnd>(out _))
        {
            var at = At(_parser.Current!.Start);
            if (ReadNode(depth + 1) is not RawScalar key)
                throw new TreeException(TreeError.NonScalarKey, at);
            var isDuplicate = !seen.Add(key.Text);
            if (isDuplicate && _options.Problems is null)
                throw new TreeException(TreeError.DuplicateKey, at, key.Text);
            var field = new RawField(at, key.Text, ReadNode(depth + 1));
            if (isDuplicate)
                _options.Problems?.AddDuplicate(field);
            else
                fields.Add(field);
        }

        return new RawMap(mark, fields) { IsPair = isPair };
    }

    private RawNode ReadScalar(Mark mark, string tag)
    {
        var scalar = _parser.Consume<Scalar>();
        return _options.ResolveScalar(new RawScalar(mark, ScalarKind.Text, scalar.Value)
        {
            Tag = tag,
            IsPlain = scalar.Style == ScalarStyle.Plain,
            HasNonSpecificTag = !scalar.Tag.IsEmpty && scalar.Tag.IsNonSpecific,
        });
    }

    private static Mark At(YamlDotNet.Core.Mark mark) => YamlProblem.At(mark);
}
