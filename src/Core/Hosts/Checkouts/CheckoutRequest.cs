using Cavra.Actors.Wire;

namespace Cavra.Actors.Hosts.Checkouts;

public enum CheckoutVerb
{
    /// <summary>The target is what a remote has for a ref.</summary>
    Pull,

    /// <summary>The target is a revision.</summary>
    Checkout,

    /// <summary>Only submodules change.</summary>
    Submodule,
}

/// <summary>Tells a host which commits a call of git may check out, so that it can save the local files in their way.</summary>
/// <remarks>It is derived from the command just before that runs, and is no part of a plan or its digest.</remarks>
public sealed record CheckoutRequest(CheckoutVerb Verb)
{
    /// <summary>The remote that the command names, if any.</summary>
    public string Remote { get; init; } = "";

    /// <summary>The ref to pull, or the revision to check out.</summary>
    public string Name { get; init; } = "";

    /// <summary>The branch that the command checks out before it pulls, if any.</summary>
    public string Branch { get; init; } = "";

    public bool DiscardsEdits { get; init; }

    public bool StashesEdits { get; init; }

    public bool UpdatesSubmodules { get; init; }

    public bool FollowsFetch { get; init; }

    /// <summary>Encodes the request for <c>read_git_hint</c>. A hint has only letters and digits, so each byte becomes three octal digits.</summary>
    public string ToHint()
    {
        (bool IsSet, char Letter)[] flags = [(DiscardsEdits, 'd'), (StashesEdits, 'a'), (UpdatesSubmodules, 'r'), (FollowsFetch, 'f')];
        var letters = string.Concat(flags.Where(flag => flag.IsSet).Select(flag => flag.Letter));
        var text = string.Join(':', Verb.ToWireName(), letters, Remote, Name, Branch);
        return "g" + string.Concat(Encoding.UTF8.GetBytes(text).Select(value => Convert.ToString(value, 8).PadLeft(3, '0')));
    }
}
