namespace Cavra.Actors.Runbooks.Reading;

/// <summary>The reason why a YAML or JSON document cannot be read.</summary>
internal enum TreeError
{
    /// <summary>The parser failed. The detail explains why.</summary>
    Syntax,
    UnexpectedContent,
    UnpairedSurrogate,
    MultipleDocuments,
    TooDeep,
    TooManyNodes,
    NonScalarKey,

    /// <summary>The detail is the key.</summary>
    DuplicateKey,

    /// <summary>The detail is the name of the alias.</summary>
    UndefinedAlias,

    /// <summary>The detail is the tag.</summary>
    TagNotAllowed,
}

/// <summary>Thrown by <see cref="YamlTree"/> and <see cref="JsonTree"/>. Each dialect converts it into its own error message.</summary>
internal sealed class TreeException(TreeError error, Mark mark, string detail = "", Exception? cause = null) : Exception($"{error}: {detail}", cause)
{
    public TreeError Error { get; } = error;

    public Mark Mark { get; } = mark;

    public string Detail { get; } = detail;
}
