using System.IO.Enumeration;
using Cavra.Actors.Hosts.Operations;
using Cavra.Actors.Hosts.Paths;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Hosts.Guards;

/// <summary>Recognizes the home directory of Cavra's login. sshd ignores its keys if the directory has the wrong owner or mode.</summary>
public static class LoginHome
{
    /// <summary>Returns whether an operation may change the owner or mode of the home, of its parents or of its keys.</summary>
    public static bool MayChange(IEnumerable<HostOperation> operations, ImmutableArray<PlannedHost> hosts) => operations
        .Where(operation => operation.Kind is HostOperationKind.ChangeMode or HostOperationKind.ChangeOwner)
        .Any(operation => MayMatch(operation.Target, hosts));

    /// <param name="path">A path or pattern, as <see cref="PathPatternReader"/> defines them.</param>
    internal static bool MayMatch(string path, ImmutableArray<PlannedHost> hosts)
    {
        path = HostPaths.RemoveParents(path);
        // Such a path leaves a home directory, and can lead to its parents or back into it.
        if (HostPaths.HasParent(path))
            return true;
        var parts = BracketRegex.Replace(path, "?").TrimEnd('/').Split('/');
        return hosts.Select(host => host.User).Distinct(StringComparer.Ordinal).Any(user => MayMatch(parts, user));
    }

    private static bool MayMatch(string[] parts, string user)
    {
        // A home outside /home is usually named after its user too.
        if (parts is ["", .., var name] && name == user)
            return true;
        string[] homes = [PathPatternReader.StartDirectory, "~", $"~{user}", user == "root" ? "/root" : $"/home/{user}"];
        return homes.Select(home => $"{home}/.ssh/authorized_keys".Split('/'))
            .Any(keys => parts.Length <= keys.Length && parts.Zip(keys).All(pair => MatchesName(pair.First, pair.Second)));
    }

    private static bool MatchesName(string pattern, string name) => pattern == name
        || (pattern.StartsWith('.') == name.StartsWith('.') && FileSystemName.MatchesSimpleExpression(pattern, name, ignoreCase: false));

    private static BoundedRegex BracketRegex => field ??= new(@"\[[^\[\]/]+\]");
}
