using System.Security.Cryptography;

namespace Cavra.Actors.WorkerAgent.Tests.HostChanges;

/// <summary>A whole folder as <c>find</c> and <c>getfattr</c> see it from outside the host. It shares no code with the product.</summary>
internal sealed record TreeSnapshot(SortedDictionary<string, TreeSnapshot.Entry> Entries)
{
    /// <param name="State">The type, mode, owner, and the hash or link target.</param>
    /// <param name="Names">All names of a file.</param>
    internal sealed record Entry(string State, string Names, string Attributes, string Time);

    /// <param name="hasExactTimes">False to drop fractions of a second, which BusyBox cannot restore.</param>
    internal static async Task<TreeSnapshot> TakeAsync(HostChangeRig rig, bool hasExactTimes = true)
    {
        var parts = (await rig.ShellAsync(@"find . -mindepth 1 -printf '%P|%y|%m %U:%G|%l|%i|%T+\n'; exec getfattr -RPhd -m - -e hex ."))
            .Split("# file: ");
        var attributes = parts.Skip(1).Select(block => block.Trim().Split('\n'))
            .ToDictionary(lines => lines[0], lines => string.Join(' ', lines.Skip(1).Order(StringComparer.Ordinal)));
        var rows = parts[0].Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(line => line.Split('|')).ToList();
        var entries = new SortedDictionary<string, Entry>(StringComparer.Ordinal);
        foreach (var row in rows)
        {
            var isFile = row[1] == "f";
            var content = isFile ? Convert.ToHexStringLower(SHA256.HashData(File.ReadAllBytes(Path.Combine(rig.LocalFolder, row[0])))) : row[3];
            entries[row[0]] = new(
                $"{row[1]} {row[2]} {content}",
                isFile ? string.Join('|', rows.Where(other => other[4] == row[4]).Select(other => other[0]).Order(StringComparer.Ordinal)) : row[0],
                attributes.GetValueOrDefault(row[0], ""),
                !isFile ? "" : hasExactTimes ? row[5] : row[5].Split('.')[0]);
        }

        return new(entries);
    }

    internal IEnumerable<string> ListDifferences(TreeSnapshot other) => Entries.Keys.Union(other.Entries.Keys)
        .Where(name => Entries.GetValueOrDefault(name) != other.Entries.GetValueOrDefault(name))
        .Select(name => $"{name}: {Entries.GetValueOrDefault(name)} became {other.Entries.GetValueOrDefault(name)}");
}
