using System.Security.Cryptography;
using System.Text.RegularExpressions;
using Cavra.Actors.Investigations;
using Cavra.Actors.Runbooks.Pages;
using Cavra.Actors.Runbooks.Reading;
using Cavra.Actors.Targets;

namespace Cavra.Actors.Runbooks.Notebooks;

/// <summary>
/// Divides any Markdown document into text and command blocks. A person decides whether each block runs, so this also offers the blocks
/// that a runbook would ignore or reject as ambiguous.
/// </summary>
internal static class NotebookReader
{
    /// <summary>Returns the cells in document order, or null if the document has too many blocks or is nested too deeply.</summary>
    public static ImmutableArray<NotebookCell>? Read(string text)
    {
        text = DirectiveUnwrapper.Unwrap(text);
        if (MarkdownPageReader.Read(text) is not { } page || MarkdownRunbookParser.ParseBody(text) is not var (body, document))
            return null;
        var lines = body.Split('\n');
        var commands = FindBlockCommands(page, lines);
        commands = [.. commands.Select(StepFieldTranslator.Translate).OfType<FoundCommand>()];
        commands.AddRange(InlineCommandFinder.FindCommands(body, document).Take(MarkdownRunbookParser.MaxBlocks));
        var headings = page.Blocks.Where(b => b.Kind == MarkdownBlockKind.Heading).ToList();
        var (cells, nextLine) = (ImmutableArray.CreateBuilder<NotebookCell>(), 1);
        var (occurrences, definitions) = (new Dictionary<string, int>(StringComparer.Ordinal), new ShellDefinitionCollector());
        foreach (var (index, found) in commands.OrderBy(c => c.FirstLine).ThenBy(c => !c.IsInline).Index())
        {
            AddTextCell(cells, lines, nextLine, found.FirstLine - 1);
            nextLine = Math.Max(nextLine, found.LastLine + 1);
            var line = found.IsInline ? found.LastLine : found.FirstLine;
            var hash = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(found.Command)))[..12];
            var id = string.Create(CultureInfo.InvariantCulture, $"{hash}-{occurrences[hash] = occurrences.GetValueOrDefault(hash) + 1}");
            var block = CreateBlock(found, id, index + 1, headings.FindLast(h => h.Line <= line)?.Text ?? "");
            cells.Add(new(line, found.Source) { Block = found.IsSql ? ToSqlBlock(block, found, page) : definitions.AddDefinitions(block) });
        }

        AddTextCell(cells, lines, nextLine, lines.Length);
        return cells.ToImmutable();
    }

    private static CommandBlock CreateBlock(FoundCommand found, string id, int number, string heading) => new()
    {
        Id = id,
        Number = number,
        Heading = heading,
        Shell = found.Block?.Shell ?? "bash",
        Template = found.Command,
        Command = found.Command,
        IsInline = found.IsInline,
        Notes = [.. new[] { found.Condition, found.Note, CommandWarnings.Describe(found.Command), CommandWarnings.DescribeTypography(found.Command) }
            .OfType<string>()],
        Hosts = found.Block?.Hosts ?? [],
        Cluster = GetField(found.Block, "cluster"),
        Namespace = GetField(found.Block, "namespace"),
        Target = GetField(found.Block, TargetReference.Field),
        Become = GetField(found.Block, "become"),
        Timeout = GetField(found.Block, "timeout") ?? (CommandWarnings.NeverExits(found.Command) ? CommandWarnings.ShortTimeout : null),
        Rollback = found.Rollback,
        IsGuarded = found.Block?.Code?.Fields.Any(field => field is { Name: "guard", Value: not RawScalar { Text: "false" } }) == true,
    };

    private static CommandBlock ToSqlBlock(CommandBlock block, FoundCommand found, MarkdownPage page) => block with
    {
        Notes = found.Condition is { } condition ? [condition] : [],
        Hosts = [],
        Timeout = GetField(found.Block, "timeout"),
        Database = GetField(found.Block, "database") ?? page.Fields?.GetText("database"),
        MaxRows = int.TryParse(GetField(found.Block, "max_rows"), CultureInfo.InvariantCulture, out var maxRows) ? maxRows : null,
    };

    /// <summary>Returns the block as SQL if it starts with a statement, whatever its language says.</summary>
    private static MarkdownBlock? ReadAsSql(MarkdownBlock block)
    {
        if (block.Code is { IsSql: true })
            return block;
        List<string> lines = [.. block.Text.Split('\n')];
        if (block.IsMarkedIgnore || block.Language is "output" or "log" || !ForeignCodeDetector.IsSql(lines, block.Language))
            return null;
        var code = MarkdownSqlReader.Parse(lines, block.Line);
        return code.Script.Length == 0 || code.IsRollback ? null : block with { Code = code, Shell = code.Shell, Command = code.Script };
    }

    internal static string? GetField(MarkdownBlock? block, string name) =>
        (block?.Code?.Fields.FirstOrDefault(f => f.Name == name)?.Value as RawScalar)?.Text;

    private static List<FoundCommand> FindBlockCommands(MarkdownPage page, string[] lines)
    {
        var blocks = page.Blocks.Where(b => b.CodeBlockLine is not null).OrderBy(b => b.CodeBlockLine).ToList();
        var commands = new List<FoundCommand>();
        foreach (var (index, block) in blocks.Index())
        {
            var start = block.CodeBlockLine!.Value;
            var (info, end) = FindExtent(block, lines);
            // An indented admonition is a code block to CommonMark. The reader also returns the fences inside it.
            if (index + 1 < blocks.Count && blocks[index + 1].CodeBlockLine <= end)
                continue;
            if (block is { Kind: MarkdownBlockKind.Rollback } or { Code: { IsSql: true, IsRollback: true } })
            {
                if (commands is [.., var previous] && block.Command is { Length: > 0 } && previous.IsSql == block.Code?.IsSql)
                {
                    // The cell shows its rollback, so it also replaces a rollback block that follows it directly.
                    var isAdjacent = start > previous.LastLine && lines[previous.LastLine..(start - 1)].All(string.IsNullOrWhiteSpace);
                    commands[^1] = previous with { Rollback = block.Command, LastLine = isAdjacent ? end : previous.LastLine };
                }

                continue;
            }

            var label = lines.Take(start - 1).LastOrDefault(l => l.Trim(' ', '\t', '>').Length > 0) ?? "";
            if (block.Code is not { IsSql: true } && BlockCommandExtractor.Extract(block, info, label) is var (source, command, note))
                commands.Add(new(start, end, source, command) { Block = block, Note = note });
            else if (ReadAsSql(block) is { } sql)
                commands.Add(new(start, end, block.Text, sql.Command!) { Block = sql });
        }

        return commands;
    }

    /// <summary>Returns the text after the block's opening fence, or null if it has no fence, and the block's last line.</summary>
    private static (string? Info, int LastLine) FindExtent(MarkdownBlock block, string[] lines)
    {
        var (start, content) = (block.CodeBlockLine!.Value, block.Text.Split('\n'));
        if (FenceRegex.Match(lines[start - 1]) is not { Success: true } fence || content[0].Trim() == lines[start - 1].Trim())
            return (null, start + content.Length - 1);
        var last = start + (block.Text.Length == 0 ? 0 : content.Length);
        var isClosed = lines.ElementAtOrDefault(last)?.Contains(fence.Groups["fence"].Value, StringComparison.Ordinal) == true;
        return (fence.Groups["info"].Value.Trim(), isClosed ? last + 1 : last);
    }

    private static void AddTextCell(ImmutableArray<NotebookCell>.Builder cells, string[] lines, int first, int last)
    {
        while (first <= last && lines[first - 1].Trim(' ', '\t', '>').Length == 0)
            first++;
        if (first > last)
            return;
        // Text that continues a list item after a command is indented. On its own, it would be displayed as code.
        var (text, indentation) = (new StringBuilder(), cells.Count == 0 ? 0 : int.MaxValue);
        foreach (var line in lines[(first - 1)..last])
        {
            var content = line.TrimStart(' ', '\t');
            if (content.Length > 0)
                indentation = Math.Min(indentation, line.Length - content.Length);
            text.Append(content.Length == 0 ? "" : line[indentation..]).Append('\n');
        }

        cells.Add(new(first, text.ToString().TrimEnd()));
    }

    private static BoundedRegex FenceRegex => field ??= new(@"^[\s>*+\d.)-]*(?<fence>```|~~~)[`~]*(?<info>.*)$", RegexOptions.ExplicitCapture);
}

/// <summary>A command in a document, and the lines that its cell replaces. An inline command replaces none.</summary>
internal sealed record FoundCommand(int FirstLine, int LastLine, string Source, string Command)
{
    public MarkdownBlock? Block { get; init; }

    public string? Note { get; init; }

    public string? Rollback { get; init; }

    /// <summary>The note that asks the user to check the block's <c># when:</c> comment.</summary>
    public string? Condition => NotebookReader.GetField(Block, "when") is { } condition ? $"Run this block only if {condition}." : null;

    public bool IsInline => Block is null;

    public bool IsSql => Block?.Code?.IsSql == true;
}
