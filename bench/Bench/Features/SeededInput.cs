using System.Security.Cryptography;

namespace Cavra.Actors.Bench.Features;

/// <summary>
/// Writes the input of one round. Each line, row or object has a unique token such as <c>item7x123456</c>. The file <c>tokens</c> lists
/// them, so that one check works for the output of every interface.
/// </summary>
internal sealed class SeededInput(string folder, int size, string seed)
{
    private static readonly string[] Words = ["alpha", "bravo", "delta", "hotel", "india", "oscar", "romeo", "tango", "three", "seven"];

    private readonly Random _random = new(BitConverter.ToInt32(SHA256.HashData(Encoding.UTF8.GetBytes(seed))));

    internal int Size => size;

    /// <summary>Returns as many items as the size says, and writes their tokens.</summary>
    internal SeededItem[] CreateItems()
    {
        var items = Enumerable.Range(1, size).Select(id => new SeededItem(id, $"item{id}x{_random.Next(100_000, 1_000_000)}", CreateText(12))).ToArray();
        WriteLines("tokens", items.Select(item => item.Token));
        return items;
    }

    /// <summary>Returns words of five letters, separated by spaces.</summary>
    internal string CreateText(int wordCount) => string.Join(' ', _random.GetItems(Words, wordCount));

    internal void WriteLines(string name, IEnumerable<string> lines) => File.WriteAllLines(CreateParent(name), lines);

    /// <summary>Writes the shell command or SQL that every interface sends.</summary>
    internal void WriteCommand(params IEnumerable<string> lines) => WriteLines("command", lines);

    /// <summary>Writes <c>lines.txt</c>, with about 90 bytes for each item.</summary>
    internal void WriteText() => WriteLines("lines.txt", CreateItems().Select(item => $"{item.Token} {item.Text}"));

    /// <summary>Writes <c>files/data.bin</c>, with as many kilobytes as the size says. Compression does not shrink it.</summary>
    internal void WriteBytes()
    {
        using var file = File.Create(CreateParent("files/data.bin"));
        var kilobyte = new byte[1000];
        for (var written = 0; written < size; written++)
        {
            _random.NextBytes(kilobyte);
            file.Write(kilobyte);
        }
    }

    /// <summary>Fills <c>files</c> with one small file for each item. The names contain the tokens, and sort in their order.</summary>
    internal void WriteFiles()
    {
        var files = Path.Combine(folder, "files");
        if (Directory.Exists(files))
            Directory.Delete(files, recursive: true);
        foreach (var item in CreateItems())
            WriteLines($"files/{item.Id:000000}-{item.Token}.txt", [item.Text]);
    }

    private string CreateParent(string name)
    {
        var path = Path.Combine(folder, name);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        return path;
    }
}

internal sealed record SeededItem(int Id, string Token, string Text);
