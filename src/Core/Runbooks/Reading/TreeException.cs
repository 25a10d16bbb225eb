namespace Cavra.Actors.Runbooks.Reading;

/// <summary>The reason why a YAML or JSON document cannot be read.</summary>
internal enum TreeError
{
    /// <summary>The parser failed. <see cref="TreeException.Detail"/> contains the parser's message.</summary>
    Syntax,
    UnexpectedContent,
    UnpairedSurrogate,
    MultipleDocuments,
    TooDeep,
    TooManyNodes,
    NonScalarKey,

    /// <summary>A mapping has a duplicate key. <see cref="TreeException.Detail"/> contains the key.</summary>
    DuplicateKey,

    /// <summary>An alias refers to an undefined anchor. <see cref="TreeException.Detail"/> contains the alias name.</summary>
    UndefinedAlias,

    /// <summary>The dialect does not allow YAML tags. <see cref="TreeException.Detail"/> contains the tag.</summary>
    TagNotAllowed,
}

/// <summary>Thrown by <see cref="YamlTree"/> and <see cref="JsonTree"/>. Each dialect converts it into its own error message.</summary>
internal sealed class TreeException(TreeError error, Mark mark, string detail = "", Exception? cause = null) : Exception($"{error}: {detail}", cause)
{
    public TreeError Error { get; } = error;

    public Mark Mark { get; } = mark;

    public string Detail { get; } = detail;
}
