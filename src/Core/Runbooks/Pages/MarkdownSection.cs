namespace Cavra.Actors.Runbooks.Pages;

/// <summary>A heading of a Markdown document and everything under it. The root section has level 0 and no name.</summary>
public sealed class MarkdownSection
{
    internal MarkdownSection(MarkdownSection? parent, int level, string name, int line) => (Parent, Level, Name, Line) = (parent, level, name, line);

    public MarkdownSection? Parent { get; }

    public int Level { get; }

    /// <summary>The text of the heading, without formatting.</summary>
    public string Name { get; }

    public int Line { get; }

    internal List<MarkdownSection> Children { get; } = [];

    /// <summary>Whether the section or one of its subsections has a shell block with commands.</summary>
    internal bool HasCommands { get; set; }

    /// <summary>The question whose answers are the subsections, if any.</summary>
    internal MarkdownQuestion? Question { get; set; }

    /// <summary>The answer that is required to run the section, if any.</summary>
    internal MarkdownCondition? Condition { get; set; }

    /// <summary>Why the section is not part of the plan, or null.</summary>
    internal string? IgnoreReason { get; set; }

    /// <summary>Why the section's commands cannot be saved as steps, or null.</summary>
    internal string? Ambiguity { get; set; }

    /// <summary>Returns the enclosing sections and this section, outermost first.</summary>
    public IEnumerable<MarkdownSection> GetPath() => Parent is null ? [this] : Parent.GetPath().Append(this);

    public bool IsWithin(MarkdownSection other) => this == other || Parent?.IsWithin(other) == true;
}
