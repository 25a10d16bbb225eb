using Cavra.Actors.Runbooks.Reading;

namespace Cavra.Actors.Runbooks.Pages;

/// <summary>What a part of a Markdown document becomes when the document is a runbook.</summary>
public enum MarkdownBlockKind
{
    Heading,

    /// <summary>Prose. It describes the next step.</summary>
    Text,

    /// <summary>A code block that becomes a command step.</summary>
    Command,

    /// <summary>The rollback of the previous step: a command, or instructions for a person.</summary>
    Rollback,

    /// <summary>A numbered item, or a command that a person must run.</summary>
    Manual,

    /// <summary>A code block or numbered item that is not part of the plan.</summary>
    Ignored,

    /// <summary>A code block that prevents the runbook from being saved until the author clarifies it.</summary>
    Unclear,
}

/// <summary>A value in a command that the reader is expected to replace.</summary>
/// <param name="Name">An identifier for the value. Placeholders with the same name have the same value.</param>
/// <param name="Index">The position of the placeholder in the command.</param>
/// <param name="Text">The placeholder as written, such as <c>&lt;pod name&gt;</c> or <c>POD_NAME</c>.</param>
public sealed record MarkdownPlaceholder(string Name, int Index, string Text)
{
    /// <summary>Whether the placeholder has no angle brackets, and so could also be a literal value.</summary>
    public bool IsGuessed => Text[0] != '<';
}

/// <summary>A question that a person answers before the blocks that depend on it can run.</summary>
/// <param name="Line">The line of the heading or block that raises the question.</param>
/// <param name="Answers">The subheadings to choose from, or empty for a yes/no confirmation.</param>
public sealed record MarkdownQuestion(int Line, string Text, ImmutableArray<string> Answers)
{
    /// <summary>Whether the question comes from a paragraph rather than a heading.</summary>
    public bool IsFromParagraph { get; init; }
}

/// <summary>The answer to a question that a block requires in order to run.</summary>
public sealed record MarkdownCondition(MarkdownQuestion Question, string Answer = "yes");

/// <summary>A classified part of a Markdown document.</summary>
/// <param name="Line">The one-based line at which the content starts. For a command, this is after the fence and any step fields.</param>
/// <param name="Text">The content: Markdown for prose and list items, or the lines of a code block.</param>
public sealed record MarkdownBlock(MarkdownBlockKind Kind, int Line, MarkdownSection Section, string Text)
{
    /// <summary>The line at which a code block starts, including its fence. Null for other blocks.</summary>
    public int? CodeBlockLine { get; init; }

    /// <summary>The shell that the code block names: <c>sh</c>, <c>bash</c> or <c>zsh</c>. Null if it names none.</summary>
    public string? Shell { get; init; }

    /// <summary>
    /// The commands exactly as a person would type them, without prompts, sample output and step fields. This is also set for manual,
    /// ignored and unclear blocks, so that a person can choose to run them. Null if the block has no commands.
    /// </summary>
    public string? Command { get; init; }

    /// <summary>The placeholders in <see cref="Command"/>, in order.</summary>
    public ImmutableArray<MarkdownPlaceholder> Placeholders { get; init; } = [];

    /// <summary>The host selectors from the block's <c># hosts:</c> comment.</summary>
    public ImmutableArray<string> Hosts { get; init; } = [];

    /// <summary>Why the block is manual, ignored or unclear, and how to change that.</summary>
    public string? Reason { get; init; }

    /// <summary>The answers that must all be given for the block to run, outermost first.</summary>
    public ImmutableArray<MarkdownCondition> Conditions { get; init; } = [];

    /// <summary>The name of the step that the block becomes.</summary>
    internal string Name { get; init; } = "";

    /// <summary>The last paragraph before a code block.</summary>
    internal string Introduction { get; init; } = "";

    /// <summary>The first word after a code block's fence, in lower case, or an empty string.</summary>
    internal string Language { get; init; } = "";

    /// <summary>Whether the block is not a command and directly follows one, or has a language for output.</summary>
    internal bool IsSampleOutput { get; init; }

    /// <summary>Whether the code block is part of the instructions of a manual step.</summary>
    internal bool IsInManualItem { get; init; }

    /// <summary>Whether the author wrote <c>ignore</c> after the language.</summary>
    internal bool IsMarkedIgnore { get; init; }

    /// <summary>The Markdown that the block adds to the description of the next step, if any.</summary>
    internal string? Prose { get; init; }

    /// <summary>Whether the block starts a numbered item, so that the prose before it does not describe the item's step.</summary>
    internal bool StartsItem { get; init; }

    /// <summary>Consecutive manual items with the same group are combined into one step.</summary>
    internal int ItemGroup { get; init; }

    internal MarkdownCommandBlock? Code { get; init; }

    internal SourcePosition Mark => new(Line, 1);
}

/// <summary>A Markdown document whose blocks have been classified.</summary>
/// <param name="Blocks">The blocks in document order. Every code block appears exactly once.</param>
/// <param name="EntryPoints">The entry points from the front matter. If there are none, a run covers the whole document.</param>
public sealed record MarkdownPage(ImmutableArray<MarkdownBlock> Blocks, ImmutableArray<MarkdownEntryPoint> EntryPoints)
{
    /// <summary>The fields under <c>runbook:</c> in the front matter, if any.</summary>
    internal RawMap? Fields { get; init; }
}

/// <summary>A named way to start a runbook, which runs only the given sections, in the given order.</summary>
public sealed record MarkdownEntryPoint(string Name, ImmutableArray<MarkdownSection> Sections);
