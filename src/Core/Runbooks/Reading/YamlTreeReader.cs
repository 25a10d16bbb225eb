using YamlDotNet.Core;
using YamlDotNet.Core.Events;

namespace Cavra.Actors.Runbooks.Reading;

/// <summary>The limits and rules of a YAML dialect.</summary>
/// <param name="MaxNodes">The maximum number of nodes. Each alias counts as a copy of its target, which stops alias bombs.</param>
/// <param name="ResolveScalar">Assigns a type to a scalar, which the reader passes in as text.</param>
internal sealed record YamlTreeOptions(int MaxDepth, int MaxNodes, Func<RawScalar, RawNode> ResolveScalar)
{
    public bool AllowTags { get; init; }

    /// <summary>The maximum number of characters that aliases add to the document.</summary>
    public int MaxRepeatedLength { get; init; } = 32 * 1024 * 1024;

    public CancellationToken CancellationToken { get; init; }

    /// <summary>
    /// If set, the reader adds duplicate keys and common authoring mistakes to this list and continues. If null, a duplicate key throws an
    /// exception.
    /// </summary>
    public RunbookProblemCollector? Problems { get; init; }
}

/// <summary>Reads one YAML document into raw nodes. Aliases are resolved. A merge key (<c>&lt;&lt;</c>) is an ordinary key.</summary>
internal sealed class YamlTreeReader
{
    private readonly Dictionary<string, (RawNode Node, int Count, long Length, int Height)> _anchors = new(StringComparer.Ordinal);
    private readonly YamlTreeOptions _options;
    private readonly Scanner _scanner;
    private readonly Parser _parser;
    private int _nodeCount;
    private long _length;
    private long _repeatedLength;

    // The greatest depth below the node that is being read, with aliases expanded.
    private int _deepest;

    private YamlTreeReader(string text, YamlTreeOptions options)
    {
        _options = options;
        _scanner = new Scanner(new StringReader(text), skipComments: true);
        _parser = new Parser(_scanner);
    }

    /// <summary>Returns the root node, or null if the text contains no document.</summary>
    /// <exception cref="TreeReadException">The document is invalid or exceeds a limit.</exception>
    public static RawNode? Parse(string text, YamlTreeOptions options)
    {
        var treeParser = new YamlTreeReader(text, options);
        try
        {
            return treeParser.ReadDocument();
        }
        catch (Exception error)
            when (error is YamlException or ArgumentException or InvalidOperationException or OverflowException or FormatException)
        {
            // The YAML scanner throws general exception types for some malformed escapes and unclosed brackets.
            var (position, message) = YamlErrorFormatter.DescribeException(text, error, ToSourcePosition(treeParser._scanner.CurrentPosition));
            throw new TreeReadException(TreeReadError.Syntax, position, message, error);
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
            throw new TreeReadException(TreeReadError.MultipleDocuments, ToSourcePosition(second.Start));
        return root;
    }

    private RawNode ReadNode(int depth)
    {
        var position = ToSourcePosition(_parser.Current!.Start);
        _options.CancellationToken.ThrowIfCancellationRequested();
        ReachDepth(depth, position);
        if (_parser.TryConsume<AnchorAlias>(out var alias))
            return ResolveAlias(alias, position, depth);
        if (_parser.Current is not NodeEvent node)
            throw new TreeReadException(TreeReadError.UnexpectedContent, position);
        var tag = node.Tag.IsEmpty || node.Tag.IsNonSpecific ? "" : node.Tag.Value;
        if (tag.Length > 0 && !_options.AllowTags)
            throw new TreeReadException(TreeReadError.TagNotAllowed, position, tag);

        var nodesBefore = _nodeCount;
        var lengthBefore = _length;
        var deepestBefore = _deepest;
        _deepest = depth;
        AddToNodeCount(1, position);
        var result = node switch
        {
            Scalar => ReadScalar(position, tag),
            SequenceStart => ReadList(position, depth),
            _ => ReadMap(position, depth),
        };
        if (!node.Anchor.IsEmpty)
            _anchors[node.Anchor.Value] = (result, _nodeCount - nodesBefore, _length - lengthBefore, _deepest - depth);
        _deepest = Math.Max(_deepest, deepestBefore);
        return result;
    }

    private RawNode ResolveAlias(AnchorAlias alias, SourcePosition position, int depth)
    {
        if (!_anchors.TryGetValue(alias.Value.Value, out var target))
            throw new TreeReadException(TreeReadError.UndefinedAlias, position, alias.Value.Value);
        AddToNodeCount(target.Count, position);
        ReachDepth(depth + target.Height, position);
        _length += target.Length;
        _repeatedLength += target.Length;
        return _repeatedLength > _options.MaxRepeatedLength ? throw new TreeReadException(TreeReadError.TooLarge, position) : target.Node;
    }

    private void ReachDepth(int depth, SourcePosition position)
    {
        if (depth > _options.MaxDepth)
            throw new TreeReadException(TreeReadError.TooDeep, position);
        _deepest = Math.Max(_deepest, depth);
    }

    private void AddToNodeCount(int nodes, SourcePosition position)
    {
        _nodeCount += nodes;
        if (_nodeCount > _options.MaxNodes)
            throw new TreeReadException(TreeReadError.TooManyNodes, position);
    }

    private RawList ReadList(SourcePosition position, int depth)
    {
        _parser.Consume<SequenceStart>();
        var items = new List<RawNode>();
        while (!_parser.TryConsume<SequenceEnd>(out _))
        {
            if (_parser.Current is Scalar { Style: ScalarStyle.Plain } scalar
                && YamlErrorFormatter.CheckTypographicQuotes(scalar.Value) is { } problem)
                _options.Problems?.Add(ToSourcePosition(scalar.Start), "", problem);
            items.Add(ReadNode(depth + 1));
        }

        return new RawList(position, items);
    }

    private RawMap ReadMap(SourcePosition position, int depth)
    {
        // An implicit pair inside a list, such as `[a: b]`, has no position, so use the position of its key.
        var isPair = _parser.Consume<MappingStart>() is { Start.Index: 0 } && _nodeCount > 1 && _options.Problems is not null;
        position = isPair ? ToSourcePosition(_parser.Current!.Start) : position;
        var fields = new List<RawField>();
        var seenKeys = new HashSet<string>(StringComparer.Ordinal);
        while (!_parser.TryConsume<MappingEnd>(out _))
        {
            var keyPosition = ToSourcePosition(_parser.Current!.Start);
            if (ReadNode(depth + 1) is not RawScalar key)
                throw new TreeReadException(TreeReadError.NonScalarKey, keyPosition);
            var isDuplicate = !seenKeys.Add(key.Text);
            if (isDuplicate && _options.Problems is null)
                throw new TreeReadException(TreeReadError.DuplicateKey, keyPosition, key.Text);
            var field = new RawField(keyPosition, key.Text, ReadNode(depth + 1));
            if (isDuplicate)
                _options.Problems?.AddDuplicate(field);
            else
                fields.Add(field);
        }

        return new RawMap(position, fields) { IsImplicitPair = isPair };
    }

    private RawNode ReadScalar(SourcePosition position, string tag)
    {
        var scalar = _parser.Consume<Scalar>();
        _length += scalar.Value.Length;
        return _options.ResolveScalar(new RawScalar(position, ScalarKind.Text, scalar.Value)
        {
            Tag = tag,
            IsPlain = scalar.Style == ScalarStyle.Plain,
            HasNonSpecificTag = !scalar.Tag.IsEmpty && scalar.Tag.IsNonSpecific,
        });
    }

    private static SourcePosition ToSourcePosition(YamlDotNet.Core.Mark mark) => YamlErrorFormatter.ToSourcePosition(mark);
}
