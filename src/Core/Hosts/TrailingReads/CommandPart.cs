namespace Cavra.Actors.Hosts.TrailingReads;

/// <summary>What a nonzero exit code of a <see cref="CommandPart"/> says, from least to most serious.</summary>
internal enum CommandPartKind
{
    /// <summary>It is the answer of a read, as when <c>grep</c> finds nothing.</summary>
    Read,

    /// <summary>A configuration test has failed, or the author has declared a failure.</summary>
    Test,

    /// <summary>A service has not answered a request or login, perhaps because it is still starting.</summary>
    HealthRequest,

    /// <summary>A change has failed.</summary>
    Change,
}

/// <summary>A pipeline that writes to the command's own standard output.</summary>
/// <param name="Start">Its offset in the script.</param>
/// <param name="Joiner">The <c>&amp;&amp;</c> or <c>||</c> before it, or null.</param>
internal sealed record CommandPart(int Start, int End, string? Joiner, CommandPartKind Kind)
{
    /// <summary>Whether it is a <c>docker compose up</c>.</summary>
    public bool IsDeployment { get; init; }

    /// <summary>Whether it is meant to run only if something else fails, as in <c>grep -q x FILE || echo x &gt;&gt;FILE</c>.</summary>
    public bool IsFallback { get; init; } = Joiner == "||";

    /// <summary>Whether it is in the double-quoted script of <c>sh -c</c>.</summary>
    public bool IsDoubleQuoted { get; init; }
}
