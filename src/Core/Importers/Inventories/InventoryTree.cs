using Cavra.Actors.Runbooks.Hosts;
using Cavra.Actors.Runbooks.Reading;
using YamlDotNet.Core;
using YamlDotNet.Core.Events;
using Mark = Cavra.Actors.Runbooks.Reading.Mark;

namespace Cavra.Actors.Importers.Inventories;

/// <summary>Reads YAML and JSON into raw nodes, as large as inventories are. An alias counts as a copy, so that a bomb meets the limit.</summary>
internal sealed class InventoryTree
{
    private const int MaxDepth = 32, MaxNodes = 2_000_000;

    /// <summary>Comments and trailing commas are allowed, because people edit such files by hand.</summary>
    private static readonly JsonDocumentOptions JsonOptions = new()
    {
        MaxDepth = MaxDepth,
        AllowDuplicateProperties = false,
        AllowTrailingCommas = true,
        CommentHandling = JsonCommentHandling.Skip,
    };

    private readonly Dictionary<string, RawNode> _anchors = new(StringComparer.Ordinal);
    private readonly Scanner _scanner;
    private readonly Parser _parser;
    private int _nodes;

    private InventoryTree(string text)
    {
        _scanner = new Scanner(new StringReader(text), skipComments: true);
        _parser = new Parser(_scanner);
    }

    /// <summary>Reads one YAML document.</summary>
    /// <exception cref="HostFileException">It is none.</exception>
    public static RawNode Yaml(string text)
    {
        var tree = new InventoryTree(text);
        try
        {
            tree._parser.Consume<StreamStart>();
            if (tree._parser.TryConsume<StreamEnd>(out _)) throw new HostFileException(0, "The file lists no hosts.");
            tree._parser.Consume<DocumentStart>();
            var root = tree.Node(0);
            tree._parser.Consume<DocumentEnd>();
            return tree._parser.Accept<StreamEnd>(out _) ? root : throw new HostFileException(0, "Only one YAML document is allowed in a file.");
        }
        catch (Exception e) when (e is YamlException or ArgumentException or InvalidOperationException or OverflowException or FormatException)
        {
            // The scanner lets a few malformed escapes out as plain exceptions.
            var (mark, message) = YamlProblem.Of(text, e, At(tree._scanner.CurrentPosition));
            throw new HostFileException(mark.Line, message);
        }
    }

    /// <summary>Reads a JSON document.</summary>
    /// <exception cref="HostFileException">It is none.</exception>
    public static RawNode Json(string text)
    {
        try
        {
            using var document = JsonDocument.Parse(text, JsonOptions);
            return Node(document.RootElement);
        }
        catch (JsonException e)
        {
            throw new HostFileException((int)(e.LineNumber ?? -1) + 1, "Not valid JSON: " + e.Message.Split(" LineNumber:")[0]);
        }
        catch (InvalidOperationException)
        {
            throw new HostFileException(0, "Not valid JSON: a string contains an unpaired surrogate.");
        }
    }

    private static RawNode Node(JsonElement value) => value.ValueKind switch
    {
        JsonValueKind.Object => new RawMap(default, [.. value.EnumerateObject().Select(p => new RawField(default, p.Name, Node(p.Value)))], 1),
        JsonValueKind.Array => new RawList(default, [.. value.EnumerateArray().Select(Node)], 1),
        JsonValueKind.String => new RawScalar(default, ScalarKind.Text, value.GetString()!),
        JsonValueKind.Null => new RawScalar(default, ScalarKind.Null, ""),
        _ => new RawScalar(default, ScalarKind.Text, value.GetRawText()),
    };

    private RawNode Node(int depth)
    {
        var mark = At(_parser.Current!.Start);
        if (depth > MaxDepth) throw new HostFileException(mark.Line, $"The YAML is nested deeper than {MaxDepth} levels.");
        if (_parser.TryConsume<AnchorAlias>(out var alias))
        {
            if (!_anchors.TryGetValue(alias.Value.Value, out var target))
                throw new HostFileException(mark.Line, $"The alias *{HostSelector.Shown(alias.Value.Value)} refers to an undefined anchor.");
            Count(target.Weight, mark);
            return target;
        }

        Count(1, mark);
        var anchor = _parser.Current is NodeEvent node ? node.Anchor : AnchorName.Empty;
        var result = Value(mark, depth);
        if (!anchor.IsEmpty) _anchors[anchor.Value] = result;
        return result;
    }

    private RawNode Value(Mark mark, int depth)
    {
        if (_parser.TryConsume<Scalar>(out var scalar))
        {
            // A tagged text such as !vault is no plain value: its readers leave lists out.
            if (!scalar.Tag.IsEmpty && !scalar.Tag.IsNonSpecific) return new RawList(mark, [], 1);
            // The colon before such a space separates nothing, so the key and its value are one text.
            if (scalar.Style == ScalarStyle.Plain && scalar.Value.Contains(":\u00A0", StringComparison.Ordinal))
                throw new HostFileException(mark.Line, YamlProblem.NonBreakingSpace);
            var isNull = scalar.Style == ScalarStyle.Plain && scalar.Value is "" or "~" or "null";
            var isFlag = scalar.Style == ScalarStyle.Plain && AnsibleFlag.IsOne(scalar.Value);
            return new RawScalar(mark, isNull ? ScalarKind.Null : isFlag ? ScalarKind.Boolean : ScalarKind.Text, isNull ? "" : scalar.Value);
        }

        if (_parser.TryConsume<SequenceStart>(out _))
        {
            var items = new List<RawNode>();
            while (!_parser.TryConsume<SequenceEnd>(out _)) items.Add(Node(depth + 1));
            return new RawList(mark, items, 1 + items.Sum(i => i.Weight));
        }

        _parser.Consume<MappingStart>();
        var fields = new Dictionary<string, RawField>(StringComparer.Ordinal);
        while (!_parser.TryConsume<MappingEnd>(out _))
        {
            var at = At(_parser.Current!.Start);
            if (Node(depth + 1) is not RawScalar key) throw new HostFileException(at.Line, "A key must be plain text.");
            if (!fields.TryAdd(key.Text, new RawField(at, key.Text, Node(depth + 1))))
                throw new HostFileException(at.Line, $"Duplicate key '{HostSelector.Shown(key.Text)}'.");
        }

        return new RawMap(mark, [.. fields.Values], 1 + fields.Values.Sum(f => 1 + f.Value.Weight));
    }

    private void Count(int nodes, Mark mark)
    {
        _nodes += nodes;
        if (_nodes > MaxNodes) throw new HostFileException(mark.Line, $"The file has more than {MaxNodes} values after aliases are expanded.");
    }

    private static Mark At(YamlDotNet.Core.Mark mark) => new((int)Math.Max(1, mark.Line), (int)Math.Max(1, mark.Column));
}
