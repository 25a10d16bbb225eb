namespace Cavra.Actors.Importers;

/// <summary>A value of the file that is imported, whether it is written in YAML or XML.</summary>
/// <param name="Line">Where it stands, counted from 1.</param>
internal abstract record SourceNode(int Line);

/// <summary>A single value as written.</summary>
/// <param name="Tag">Its YAML tag, such as <c>!vault</c>, or empty.</param>
internal sealed record SourceText(int Line, string Text, string Tag = "") : SourceNode(Line)
{
    /// <summary>Whether it is written without quotes, so that it may be a number, yes or no, or nothing.</summary>
    internal bool IsPlain { get; init; }

    /// <summary>Whether it says yes; both formats know several words for it.</summary>
    internal bool IsYes => Text.ToLowerInvariant() is "true" or "yes" or "on" or "1" or "y";

    /// <summary>Whether it says no.</summary>
    internal bool IsNo => Text.ToLowerInvariant() is "false" or "no" or "off" or "0" or "n";
}

/// <summary>Values in order.</summary>
internal sealed record SourceList(int Line, IReadOnlyList<SourceNode> Items) : SourceNode(Line);

/// <summary>One named value.</summary>
internal sealed record SourceField(int Line, string Name, SourceNode Value);

/// <summary>Named values in order.</summary>
internal sealed record SourceMap(int Line, IReadOnlyList<SourceField> Fields) : SourceNode(Line)
{
    internal SourceNode? this[string name] => Fields.FirstOrDefault(f => f.Name == name)?.Value;

    /// <summary>The text of a field; null when it is absent, empty or no single value.</summary>
    internal string? Text(string name) => this[name] is SourceText { Text: { Length: > 0 } text } ? text : null;

    internal bool IsYes(string name) => this[name] is SourceText { IsYes: true };
}
