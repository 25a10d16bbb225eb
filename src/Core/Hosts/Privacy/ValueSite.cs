namespace Cavra.Actors.Hosts.Privacy;

internal enum ValueSiteKind
{
    /// <summary>A command substitution.</summary>
    Substitution,

    /// <summary>A command that sets variables without naming them: <c>source</c>, <c>eval</c> or <c>export $(...)</c>.</summary>
    Source,

    /// <summary>A builtin that assigns its input, such as <c>read</c>.</summary>
    Read,

    /// <summary>The literal script of <c>sh -c</c>, which has sites of its own.</summary>
    InnerScript,
}

/// <summary>A place where a script takes in values that its text does not contain.</summary>
/// <param name="Text">The code that runs there.</param>
internal sealed record ValueSite(ValueSiteKind Kind, int Start, int End, string Text)
{
    public int Number { get; init; }

    public ImmutableArray<ValueSite> Inner { get; init; } = [];
}
