using Cavra.Actors.Hosts.Operations;
using Cavra.Actors.Hosts.Paths;
using Cavra.Actors.Policy.SensitiveReads;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.WorkerAgent.Hosts.Preview;

/// <summary>Decides who may see an inspection's diff. A requester must not read a file by proposing a change to it.</summary>
internal sealed class DiffPrivacy(HostReport report, UnnumberedPreview inspection)
{
    private readonly CredentialFileDetector _credentials = new(inspection.CredentialFiles);
    private readonly Dictionary<string, HostFile> _files = report.GetFiles("current");

    /// <summary>Returns whether nobody may see the content.</summary>
    internal bool IsSecret(string path, HostFile file) =>
        _credentials.IsCredentialFile(path) || file.Content.AsSpan().IndexOf("PRIVATE KEY-----"u8) >= 0;

    internal HostFile Review(string path, HostFile file) =>
        file with { IsReviewed = true, Privacy = IsSecret(path, file) ? ContentPrivacy.Private : file.Privacy };

    /// <summary>Returns whether only approvers may see the result of the operations.</summary>
    internal bool IsRevealedBy(IEnumerable<HostOperation> operations, IEnumerable<HostOperation> earlier)
    {
        if (!report.Has("host"))
            return false;
        var login = GetLogin();
        var hidden = _files.Where(entry => entry.Value is { Kind: HostFileKind.File, Digest: not null } && IsHidden(entry.Key, login)).ToList();
        if (hidden.Count == 0)
            return false;
        // An earlier command could first make a file public.
        var relevant = operations.Where(operation => operation.Kind is not (HostOperationKind.ChangeMode or HostOperationKind.ChangeOwner))
            .Concat(earlier).ToList();
        var appends = relevant.Exists(operation => operation.Kind == HostOperationKind.Write);
        return !relevant.TrueForAll(IgnoresContent) || (appends && !hidden.TrueForAll(entry => HasWholeLines(entry.Value)));
    }

    /// <summary>Returns whether the requester could not read the file without approval.</summary>
    internal bool IsHidden(string path) => IsHidden(path, GetLogin());

    private HostUser GetLogin()
    {
        var login = new HostAccounts(report).Login;
        return login.IsRoot && inspection.ProtectsRootLogins ? login with { User = new(-1, ""), GroupIds = [] } : login;
    }

    /// <summary>Appending to any other file shows its last line or its hash.</summary>
    private static bool HasWholeLines(HostFile file) => file.Content is [] or [.., (byte)'\n'] && FileChangeFormatter.IsText(file.Content);

    private static bool IgnoresContent(HostOperation operation) => operation.Kind switch
    {
        HostOperationKind.Write => operation is { Content.Files: [] } && operation.Has("a"),
        HostOperationKind.Service or HostOperationKind.EnterDirectory or HostOperationKind.MakeDirectory or HostOperationKind.Touch => true,
        _ => false,
    };

    private static bool CanEnter(HostUser user, HostFile directory)
    {
        var bit = user.CanUseGroup(directory.Group) ? UnixFileMode.GroupExecute : UnixFileMode.OtherExecute;
        return user.IsRoot || directory.User.Id == user.User.Id || directory.Mode?.HasFlag(bit) == true;
    }

    private bool IsHidden(string path, HostUser login)
    {
        var file = _files[path];
        // An ACL can exclude a user whom the mode admits.
        var hasUnknownAccess = file.Extras.HasFlag(FileExtras.Acl) && (!inspection.Accounts.IsEmpty || inspection.ScriptReader is not null);
        if (file.IsOwnerOnly || hasUnknownAccess || !login.CanRead(file) || IsSecret(path, file))
            return true;
        for (path = HostPaths.GetParent(path); path != "/"; path = HostPaths.GetParent(path))
        {
            if (!CanEnter(login, _files.GetValueOrDefault(path, HostFile.Absent)))
                return true;
        }

        return false;
    }
}
