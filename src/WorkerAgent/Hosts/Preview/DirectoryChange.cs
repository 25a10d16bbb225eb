namespace Cavra.Actors.WorkerAgent.Hosts.Preview;

/// <summary>A directory that a previewed step renames or copies as a whole.</summary>
internal sealed record DirectoryChange(string Source, string Destination, bool IsRename)
{
    internal string Description => $"{(IsRename ? "rename" : "copy")} the directory {Source} to {Destination}";
}
