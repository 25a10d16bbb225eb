using Cavra.Actors.Runbooks.Hosts;
using Cavra.Actors.Runbooks.Reading;

namespace Cavra.Actors.Importers.Inventories;

/// <summary>Reads an Ansible inventory with its <c>host_vars</c> and <c>group_vars</c>.</summary>
public static class AnsibleInventoryReader
{
    internal const string ExportAdvice = "Import the output of `ansible-inventory --list` instead";

    /// <summary>Reads the inventory. Errors are returned in the result instead of thrown.</summary>
    public static HostFile Read(AnsibleInventoryFiles files, EnvironmentAliasMap? environments = null)
    {
        environments ??= EnvironmentAliasMap.Default;
        var everything = Read(files, files.Sources, new(environments));
        var portable = files.Sources.Where(source => !source.Path.EndsWith(".ini", StringComparison.Ordinal)).ToList();
        if (portable.Count == files.Sources.Count || portable.Count == 0) return everything;

        // Ansible ignored .ini files in a directory before 2.19. A host is known only if both readings agree.
        var builder = new HostFileBuilder(environments);
        var before = Read(files, portable, new(environments)).Hosts.ToDictionary(host => host.Name, Describe, StringComparer.Ordinal);
        var doubtful = everything.Hosts.Where(host => before.GetValueOrDefault(host.Name) != Describe(host)).Select(host => host.Name);
        foreach (var name in doubtful.Concat(everything.SkippedHosts.Where(before.ContainsKey)))
            builder.SkipHost(name, "an .ini file in the directory changes it, and only Ansible 2.19 and later read that. Remove the extension");
        var result = Read(files, portable, builder);
        return result with { SkippedHosts = [.. result.SkippedHosts.Union(everything.SkippedHosts, StringComparer.Ordinal)] };
    }

    /// <param name="root">The parsed text, or null if it is in the INI format.</param>
    internal static void AddSource(string text, RawNode? root, AnsibleInventoryBuilder groups)
    {
        if (AnsibleVariableReader.IsEncrypted(text)) throw new HostFileException(0, $"The inventory is encrypted. {ExportAdvice}.");
        if (text.StartsWith("#!", StringComparison.Ordinal) || (root as RawMap)?["plugin"] is RawScalar { Text.Length: > 0 })
            throw new HostFileException(0, $"Only Ansible can run a dynamic inventory. {ExportAdvice}.");
        if (root is null) AnsibleIniParser.Parse(text, groups);
        else if (root is not RawScalar { Scalar: ScalarKind.Null }) AnsibleTreeInventoryReader.Read(root, groups);
    }

    private static string Describe(ListedHost host) => $"{host.User}@{host.Address}:{host.Port} {host.JumpHost} {host.Environment}";

    private static HostFile Read(AnsibleInventoryFiles files, IEnumerable<InventoryFile> sources, HostFileBuilder builder)
    {
        try
        {
            // The files that are missing could list any host.
            if (files is { IsDirectory: true, Problem: { } problem }) throw new HostFileException(0, $"The inventory is incomplete: {problem}.");
            var groups = new AnsibleInventoryBuilder(builder);
            foreach (var source in sources) AddSource(source, groups);
            groups.ResolveAndAddHosts(files);
        }
        catch (HostFileException e)
        {
            builder.AddProblem(e.Line, e.Message);
        }

        return builder.Build();
    }

    private static void AddSource(InventoryFile source, AnsibleInventoryBuilder groups)
    {
        try
        {
            var text = HostFileDecoder.Decode(source.Content ?? throw new HostFileException(0, "It cannot be read, or is too large."));
            AddSource(text, HostFileReader.ParseTree(text, format: null), groups);
        }
        catch (HostFileException e) when (source.Path.Length > 0)
        {
            throw new HostFileException(0, $"{HostSelector.SanitizeForMessage(source.Path)}{(e.Line > 0 ? $":{e.Line}" : "")}: {e.Message}");
        }
    }
}
