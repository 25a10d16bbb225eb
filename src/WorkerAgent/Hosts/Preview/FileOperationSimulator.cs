using Cavra.Actors.Hosts.FileEdits;
using Cavra.Actors.Hosts.Operations;
using Cavra.Actors.Hosts.Paths;

namespace Cavra.Actors.WorkerAgent.Hosts.Preview;

/// <summary>
/// Applies operations to a <see cref="HostFileTree"/> as GNU or BusyBox tools would. It does not check permissions. A mistake cannot cause an
/// unapproved change, because the real result is compared with this one.
/// </summary>
internal sealed class FileOperationSimulator(HostFileTree tree, HostAccounts accounts, PreviewContentReader contents)
{
    private HostUser _user = accounts.Login;
    private int _writeCount;

    private FileExtras CopyableExtras => _user.IsRoot ? FileExtras.UserAttributes | FileExtras.Capabilities : FileExtras.UserAttributes;

    /// <exception cref="PreviewException">An operation would fail.</exception>
    internal async Task ApplyAsync(ImmutableArray<HostOperation> operations, CancellationToken cancellationToken)
    {
        foreach (var operation in operations)
        {
            _user = accounts.GetUser(operation.Account);
            RefuseChangeThroughOwnLink(operation);
            switch (operation.Kind)
            {
                case HostOperationKind.Write: await WriteAsync(operation, cancellationToken); break;
                case HostOperationKind.Edit: await EditAsync(operation, cancellationToken); break;
                case HostOperationKind.Copy or HostOperationKind.Move when IsOnDirectory(operation): PlaceDirectory(operation); break;
                case HostOperationKind.Copy: Copy(operation); break;
                case HostOperationKind.Install: Install(operation); break;
                case HostOperationKind.Move: Move(operation); break;
                case HostOperationKind.HardLink or HostOperationKind.Symlink: Link(operation); break;
                case HostOperationKind.Remove: Remove(operation); break;
                case HostOperationKind.MakeDirectory: MakeDirectory(operation); break;
                case HostOperationKind.Touch: Touch(operation); break;
                case HostOperationKind.ChangeMode: ChangeMode(FindExisting(operation.Target, true), operation.Mode!); break;
                case HostOperationKind.ChangeOwner: ChangeOwner(FindExisting(operation.Target, !operation.Has("h")), operation); break;
                // If the directory is missing, bash follows the links before `..` instead.
                case HostOperationKind.EnterDirectory when operation.UsesParent: FindExisting(operation.Target, true); break;
                default: break;
            }
        }
    }

    /// <summary>A host saves before the step, so it refuses a path that only the step's own link leads to.</summary>
    private void RefuseChangeThroughOwnLink(HostOperation operation)
    {
        try
        {
            foreach (var item in HostChangeItems.ListSaved(operation).Where(item => item.IsChangedPath))
                tree.Resolve(item.Target, followsLastLink: item.Action is not ("replace" or "symlink"));
        }
        catch (PreviewException error) when (error.IsOwnLink)
        {
            throw new PreviewException($"{error.Message}. Split it into two steps");
        }
    }

    private string FindExisting(string path, bool followsLastLink) => tree.Resolve(path, followsLastLink) is var resolved && tree[resolved].Exists
        ? resolved
        : throw PreviewException.ForFailure(path, "does not exist");

    private HostFile ReadSource(string path, bool followsLastLink = true)
    {
        var file = HostPaths.IsStepFile(path) ? contents.ReadStepFile(path, _user) : tree[FindExisting(path, followsLastLink)];
        return file.Kind is HostFileKind.File or HostFileKind.Link ? file : throw PreviewException.ForFailure(path, "is not a regular file");
    }

    private string FindDestination(HostOperation operation)
    {
        var isDirectory = operation.Name.Length > 0
            && tree[tree.Resolve(operation.Target, !operation.KeepsTargetLink)].Kind == HostFileKind.Directory;
        return tree.Resolve(isDirectory ? $"{operation.Target}/{operation.Name}" : operation.Target, false);
    }

    private void Create(string path, HostFileKind kind, UnixFileMode? mode, string? linkTarget = null)
    {
        var parent = tree.GetParent(path);
        var inherited = (parent.Mode & UnixFileMode.SetGroup) ?? UnixFileMode.None;
        mode = parent.HasDefaultAcl ? null : mode & ~_user.Umask;
        if (kind == HostFileKind.Directory)
            mode |= inherited;
        tree.Replace(path, new(kind)
        {
            Mode = kind == HostFileKind.Link ? FileModes.All : mode,
            User = _user.User,
            Group = inherited != UnixFileMode.None ? parent.Group : _user.Group,
            Digest = kind == HostFileKind.File ? HostFile.ComputeDigest([]) : linkTarget,
            Content = kind == HostFileKind.File ? [] : null,
            Extras = parent.Extras & FileExtras.Acl,
            Inode = $"new {++_writeCount}",
        });
    }

    private void SetContent(string path, byte[]? content, HostFile? source = null)
    {
        var file = ReadSource(path);
        tree.Update(path, file with
        {
            Content = content is { Length: <= PreviewContentReader.MaxShownBytes } ? content : null,
            Digest = content is null ? source?.Digest : HostFile.ComputeDigest(content),
            Privacy = source?.Privacy ?? ContentPrivacy.Public,
            Size = content?.Length ?? source?.Size ?? file.Size,
            Extras = file.Extras & ~FileExtras.Capabilities,
            Mode = _user.IsRoot ? file.Mode : FileModes.DropPrivileges(file.Mode),
            Stamp = $"write {++_writeCount}",
        });
    }

    /// <summary>Gives a file the mode of another, and as much of its owner as the user may set.</summary>
    private void Preserve(string path, HostFile original)
    {
        var file = tree[path];
        var canKeepOwner = _user.IsRoot || (original.User.Id == _user.User.Id && _user.CanUseGroup(original.Group));
        tree.Update(path, file with
        {
            Mode = canKeepOwner ? original.Mode : original.Mode & ~FileModes.SetIds,
            Extras = accounts.UsesBusyBox ? file.Extras : (file.Extras & ~FileExtras.Acl) | (original.Extras & FileExtras.Acl),
            User = canKeepOwner ? original.User : file.User,
            Group = canKeepOwner || (!accounts.UsesBusyBox && _user.CanUseGroup(original.Group)) ? original.Group : file.Group,
        });
    }

    private async Task<byte[]?> ProduceAsync(ContentSource? source, CancellationToken cancellationToken)
    {
        var parts = source?.Files.Select(path => ReadSource(path).Content).Prepend(Encoding.UTF8.GetBytes(source.Text)).ToList();
        if (parts is null || parts.Contains(null))
            return null;
        byte[]? content = [.. parts.SelectMany(part => part!)];
        foreach (var filter in source!.Filters)
            content = content is null ? null : await contents.FilterAsync(filter, content, accounts.UsesUtf8, cancellationToken);
        return content;
    }

    private async Task WriteAsync(HostOperation operation, CancellationToken cancellationToken)
    {
        var path = tree.Resolve(operation.Target, true);
        if (!tree[path].Exists)
            Create(path, HostFileKind.File, FileModes.ReadWrite);
        if (operation.Edit is { } edit)
        {
            ApplyPatch(path, edit);
            return;
        }

        if (!operation.Has("a"))
            SetContent(path, []);
        var added = await ProduceAsync(operation.Content, cancellationToken);
        if (added is [])
            return;
        var privacy = CombinePrivacy((operation.Content?.Files ?? []).Select(source => ReadSource(source)).Append(tree[path]));
        SetContent(path, added is not null && tree[path].Content is { } start ? [.. start, .. added] : null);
        tree.Update(path, tree[path] with { Privacy = privacy });
    }

    private void ApplyPatch(string path, FileEditCommand edit)
    {
        var original = ReadSource(edit.Source ?? path);
        var text = original.Content is { } bytes ? FilePatch.Parse(edit.Patch)!.Apply(edit.Encoding.GetString(bytes)) : null;
        SetContent(path, text is null ? null : edit.Encoding.GetBytes(text), original with { Digest = null });
    }

    /// <summary>Several restricted parts are private together, because a comparison with one of them would show all of the others.</summary>
    private static ContentPrivacy CombinePrivacy(IEnumerable<HostFile> parts) =>
        parts.Where(part => part.Privacy != ContentPrivacy.Public && part.Content is not []).ToList() switch
        {
            [] => ContentPrivacy.Public,
            [var only] => only.Privacy,
            _ => ContentPrivacy.Private,
        };

    private async Task EditAsync(HostOperation operation, CancellationToken cancellationToken)
    {
        var original = ReadSource(operation.Target);
        var content = await ProduceAsync(operation.Content, cancellationToken);
        var path = tree.Resolve(operation.Target, operation.Has("L"));
        if (operation.Name.Length > 0)
            tree.Link(path + operation.Name, path);
        Create(path, HostFileKind.File, original.Mode);
        SetContent(path, content, original with { Digest = null });
        Preserve(path, original);
    }

    private bool IsOnDirectory(HostOperation operation) => (operation.Kind == HostOperationKind.Move || operation.Has("a"))
        && tree[tree.Resolve(operation.Source, false)].Kind == HostFileKind.Directory;

    private void PlaceDirectory(HostOperation operation)
    {
        var change = new DirectoryChange(tree.Resolve(operation.Source, false), FindDestination(operation), operation.Kind == HostOperationKind.Move);
        if (tree[change.Destination].Exists || !tree[HostPaths.GetParent(change.Destination)].Exists)
            throw new PreviewException($"{change.Destination} is not a new name in an existing directory") { IsUndoRefusal = true };
        var source = tree[change.Source];
        Create(change.Destination, HostFileKind.Directory, source.Mode);
        Preserve(change.Destination, source);
        tree.PlaceDirectory(change, change.IsRename || _user.IsRoot ? source : tree[change.Destination] with { Mode = null });
    }

    private void Copy(HostOperation operation)
    {
        var source = ReadSource(operation.Source, !operation.KeepsSourceLink);
        var path = FindDestination(operation);
        if (operation.Has("n") && tree[path].Exists)
            return;
        // With -f, a destination that cannot be opened is replaced.
        if (operation.Has("f") && !_user.IsRoot && tree[tree.Resolve(path, true)] is { Kind: HostFileKind.File } existing
            && existing.User.Id == _user.User.Id && (existing.Mode & UnixFileMode.UserWrite) == UnixFileMode.None)
            tree.Replace(path, HostFile.Absent);
        // When GNU cp preserves links, it replaces a destination that has several names instead of changing them all.
        if (operation.Has("ad") && !accounts.UsesBusyBox && source.Kind == HostFileKind.File
            && tree[tree.Resolve(path, true)] is { Kind: HostFileKind.File, LinkCount: > 1 })
            tree.Replace(path, HostFile.Absent);
        // Only BusyBox writes through a link whose target is missing, and empties the source if the link leads to it.
        if (source.Kind == HostFileKind.File && accounts.UsesBusyBox && tree[path].Kind == HostFileKind.Link)
        {
            path = tree.Resolve(path, true);
            source = ReferenceEquals(tree[path], source) ? source with { Content = [] } : source;
        }

        if (source.Kind == HostFileKind.Link || !tree[path].Exists)
            Create(path, source.Kind, accounts.UsesBusyBox ? source.Mode : source.Mode & FileModes.All, source.Digest);
        else
            path = FindExisting(path, true);
        if (source.Kind == HostFileKind.File)
            SetContent(path, source.Content, source);
        if (operation.Has("ap"))
            Preserve(path, source);
        if (operation.Has("a") && !accounts.UsesBusyBox)
            tree.Update(path, tree[path] with { Extras = tree[path].Extras | (source.Extras & CopyableExtras) });
    }

    private void Install(HostOperation operation)
    {
        var source = operation.Source == "/dev/null" ? HostFile.Absent with { Content = [] } : ReadSource(operation.Source);
        var path = FindDestination(operation);
        Create(path, HostFileKind.File, 0);
        SetContent(path, source.Content, source);
        ChangeOwner(path, operation);
        var installed = tree[path] with { Mode = UnixFileMode.None };
        tree.Update(path, installed with { Mode = FileModes.Apply(operation.Mode!, installed, UnixFileMode.None, UnixFileMode.None) });
    }

    private void Move(HostOperation operation)
    {
        ReadSource(operation.Source, followsLastLink: false);
        var source = tree.Resolve(operation.Source, false);
        var path = FindDestination(operation);
        if (tree.IsSameFile(source, path) || (operation.Has("n") && tree[path].Exists))
            return;
        tree.Link(path, source);
        tree.Replace(source, HostFile.Absent);
    }

    private void Link(HostOperation operation)
    {
        var path = FindDestination(operation);
        if (tree[path].Exists && !operation.Has("f"))
            throw PreviewException.ForFailure(path, "already exists");
        if (operation.Kind == HostOperationKind.Symlink)
            Create(path, HostFileKind.Link, FileModes.All, operation.Source);
        else
            tree.Link(path, FindExisting(operation.Source, false));
    }

    private void Remove(HostOperation operation)
    {
        if (!operation.Has("f") || tree[tree.Resolve(operation.Target, false)].Exists)
            tree.Replace(FindExisting(operation.Target, false), HostFile.Absent);
    }

    private void MakeDirectory(HostOperation operation)
    {
        var isThere = operation.Has("p") && tree[tree.Resolve(operation.Target, true)].Kind == HostFileKind.Directory;
        // A name before `..` is created even if the path as a whole exists.
        if (isThere && (!operation.UsesParent || operation.Target == "/"))
            return;
        if (operation.Has("p") && operation.Target != "/")
            MakeDirectory(operation with { Target = HostPaths.GetParent(operation.Target), Mode = null });
        if (isThere)
            return;
        var path = tree.Resolve(operation.Target, false);
        if (tree[path].Exists)
            throw PreviewException.ForFailure(path, "already exists");
        Create(path, HostFileKind.Directory, FileModes.All);
        // GNU install ignores the umask for the directories that it creates.
        if ((operation.Has("D") ? "u=rwx,go=rx" : operation.Mode) is not { } mode || (operation.Has("D") && accounts.UsesBusyBox))
            return;
        tree.Update(path, tree[path] with { Mode = tree[path].Mode | FileModes.All });
        ChangeMode(path, mode);
    }

    private void Touch(HostOperation operation)
    {
        var path = tree.Resolve(operation.Target, true);
        if (tree[path].Exists)
            tree.Update(path, tree[path]);
        else if (!operation.Has("c"))
            Create(path, HostFileKind.File, FileModes.ReadWrite);
    }

    private void ChangeMode(string path, string text)
    {
        var file = tree[path];
        var keptBits = file.Kind == HostFileKind.Directory && !accounts.UsesBusyBox ? FileModes.SetIds : UnixFileMode.None;
        var mode = FileModes.Apply(text, file, _user.Umask, keptBits);
        tree.Update(path, file with { Mode = _user.CanUseGroup(file.Group) ? mode : mode & ~UnixFileMode.SetGroup });
    }

    private void ChangeOwner(string path, HostOperation operation)
    {
        var file = tree[path];
        // BusyBox takes an omitted user or group from a symbolic link, although it changes the link's target.
        var defaults = accounts.UsesBusyBox && operation.Kind == HostOperationKind.ChangeOwner
            ? tree[tree.Resolve(operation.Target, followsLastLink: false)]
            : file;
        tree.Update(path, file with
        {
            User = operation.User is { } user ? accounts.GetIdentity("user", user) : defaults.User,
            Group = operation.Group switch
            {
                null => defaults.Group,
                "" => accounts.GetUser(operation.User).Group,
                var group => accounts.GetIdentity("group", group),
            },
            Mode = file.Kind == HostFileKind.File ? FileModes.DropPrivileges(file.Mode) : file.Mode,
            Extras = file.Extras & ~FileExtras.Capabilities,
        });
    }
}
