namespace Cavra.Actors.Runbooks.Reading;

/// <summary>The reason why a YAML or JSON document cannot be read.</summary>
internal enum TreeReadError
{
    /// <summary>The parser failed. <see cref="TreeReadException.Detail"/> contains the parser's message.</summary>
    Syntax,
    UnexpectedContent,
    UnpairedSurrogate,
    MultipleDocuments,
    TooDeep,
    TooManyNodes,

    /// <summary>Aliases repeat too much text.</summary>
    TooLarge,
    NonScalarKey,

    /// <summary>A mapping has a duplicate key. <see cref="TreeReadException.Detail"/> contains the key.</summary>
    DuplicateKey,

    /// <summary>An alias refers to an undefined anchor. <see cref="TreeReadException.Detail"/> contains the alias name.</summary>
    UndefinedAlias,

    /// <summary>The dialect does not allow YAML tags. <see cref="TreeReadException.Detail"/> contains the tag.</summary>
    TagNotAllowed,
}

/// <summary>Thrown by <see cref="YamlTreeReader"/> and <see cref="JsonTreeReader"/>. Each dialect converts it into its own error message.</summary>
internal sealed class TreeReadException(TreeReadError error, SourcePosition mark, string detail = "", Exception? cause = null)
    : Exception($"{error}: {detail}", cause)
{
    public TreeReadError Error { get; } = error;

    public SourcePosition Mark { get; } = mark;

    public string Detail { get; } = detail;
}
