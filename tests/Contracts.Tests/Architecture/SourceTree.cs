using Cavra.Actors.Testing.Documents;

namespace Cavra.Actors.Contracts.Architecture;

/// <summary>Lists and searches the source files of this checkout.</summary>
internal static class SourceTree
{
    public static string Root => GeneratedDocument.Root;

    /// <summary>Returns the source files under a folder, as paths relative to the repository root.</summary>
    public static IReadOnlyList<string> ListFiles(string folder, string pattern = "*.cs") =>
        [.. Directory.EnumerateFiles(Path.Combine(Root, folder), pattern, SearchOption.AllDirectories)
            .Select(f => Path.GetRelativePath(Root, f))
            .Where(f => !f.Split('/').Any(part => part is "bin" or "obj" or "artifacts" or "node_modules"))
            .Order(StringComparer.Ordinal)];

    public static string[] ReadLines(string file) => File.ReadAllLines(Path.Combine(Root, file));

    /// <summary>Returns each line that contains one of the texts, formatted as <c>file:line: text</c>. Comments are ignored.</summary>
    public static List<string> FindOccurrences(IEnumerable<string> files, params string[] texts) =>
        [.. from file in files
            from line in ReadLines(file).Index()
            let code = line.Item.Split("//", 2)[0]
            from text in texts
            where code.Contains(text, StringComparison.Ordinal)
            select $"{file}:{line.Index + 1}: {text}"];
}
