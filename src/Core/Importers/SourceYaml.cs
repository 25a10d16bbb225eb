using Cavra.Actors.Runbooks.Model;
using YamlDotNet.Core;
using YamlDotNet.Core.Events;

namespace Cavra.Actors.Importers;

/// <summary>
/// Reads YAML of other tools. Unlike a runbook it may have tags, which mark secrets; aliases count as copies, so that a bomb meets the limit.
/// </summary>
internal sealed class SourceYaml
{
    private const int MaxDepth = 50;
    private const int MaxNodes = 200_000;

    private readonly Dictionary<string, (SourceNode Node, int Weight)> _anchors = new(StringComparer.Ordinal);
    private readonly Parser _parser;
    private int _nodes;

    private SourceYaml(string text) => _parser = new Parser(new Scanner(new StringReader(text), skipComments: true));

    /// <summary>The first document; null for an empty one.</summary>
    /// <exception cref="ImportException">It is broken, has several documents, or is over a limit.</exception>
    internal static SourceNode? Read(string text)
    {
        var yaml = new SourceYaml(text);
        try
        {
            return yaml.ReadDocument();
        }
        catch (Exception e) when (e is YamlException or ArgumentException or InvalidOperationException or OverflowException or FormatException)
        {
            // The loader of runbooks says what to write instead.
            if (Encoding.UTF8.GetByteCount(text) <= RunbookLoader.MaxBytes && RunbookLoader.OwnProblems(text) is [{ Path: "" } problem])
                throw new ImportException(ImportException.Malformed, problem.Line, $"invalid YAML: {problem.Message}");
            throw new ImportException(ImportException.Malformed, e is YamlException { Start.Line: > 0 } placed ? (int)placed.Start.Line : 0,
                $"invalid YAML: {e.Message}");
        }
    }

    private SourceNode? ReadDocument()
    {
        _parser.Consume<StreamStart>();
        if (_parser.TryConsume<StreamEnd>(out _)) return null;
        _parser.Consume<DocumentStart>();
        var root = ReadNode(0);
        _parser.Consume<DocumentEnd>();
        return _parser.Accept<DocumentStart>(out var second)
            ? throw new ImportException(
                ImportException.Malformed,
                (int)second.Start.Line,
                "only one YAML document is allowed; move the second document to its own file"
            )
            : root;
    }

    private SourceNode ReadNode(int depth)
    {
        var line = (int)_parser.Current!.Start.Line;
        if (depth > MaxDepth) throw new ImportException(ImportException.TooLarge, line, $"nested deeper than {MaxDepth} levels");
        if (_parser.TryConsume<AnchorAlias>(out var alias))
        {
            if (!_anchors.TryGetValue(alias.Value.Value, out var target))
                throw new ImportException(ImportException.Malformed, line, $"the alias *{alias.Value.Value} refers to an undefined anchor");
            Count(target.Weight, line);
            return target.Node;
        }

        var before = _nodes;
        Count(1, line);
        var anchor = _parser.Current is NodeEvent node ? node.Anchor : AnchorName.Empty;
        SourceNode read = _parser.Current switch
        {
            Scalar => ReadText(line),
            SequenceStart => ReadList(line, depth),
            _ => ReadMap(line, depth),
        };
        if (!anchor.IsEmpty) _anchors[anchor.Value] = (read, _nodes - before);
        return read;
    }

    private void Count(int nodes, int line)
    {
        _nodes += nodes;
        if (_nodes > MaxNodes) throw new ImportException(ImportException.TooLarge, line, $"more than {MaxNodes} values after aliases are expanded");
    }

    private SourceText ReadText(int line)
    {
        var scalar = _parser.Consume<Scalar>();
        var isNull = scalar.Style == ScalarStyle.Plain && scalar.Value is "~" or "null";
        return new SourceText(line, isNull ? "" : scalar.Value, scalar.Tag.IsEmpty || scalar.Tag.IsNonSpecific ? "" : scalar.Tag.Value)
        {
            IsPlain = scalar.Style == ScalarStyle.Plain,
        };
    }

    private SourceList ReadList(int line, int depth)
    {
        _parser.Consume<SequenceStart>();
        var items = new List<SourceNode>();
        while (!_parser.TryConsume<SequenceEnd>(out _)) items.Add(ReadNode(depth + 1));
        return new SourceList(line, items);
    }

    private SourceMap ReadMap(int line, int depth)
    {
        _parser.Consume<MappingStart>();
        var fields = new List<SourceField>();
        var names = new HashSet<string>(StringComparer.Ordinal);
        while (!_parser.TryConsume<MappingEnd>(out _))
        {
            var at = (int)_parser.Current!.Start.Line;
            if (ReadNode(depth + 1) is not SourceText key)
                throw new ImportException(ImportException.Malformed, at, "a key must be plain text");
            if (!names.Add(key.Text))
                throw new ImportException(ImportException.Malformed, at, $"duplicate field {key.Text}");
            fields.Add(new SourceField(at, key.Text, ReadNode(depth + 1)));
        }

        return new SourceMap(line, fields);
    }
}
