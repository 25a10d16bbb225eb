using System.Security.Cryptography;

namespace Cavra.Actors.Simulation;

/// <summary>The log of a simulation run, one line per entry. Its digest shows whether two runs were identical.</summary>
internal sealed class SimulationTimeline(TimeProvider time, DateTimeOffset start) : IDisposable
{
    private const int MaxRetainedLines = 20_000;
    private readonly IncrementalHash _hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
    private readonly List<string> _lines = [];

    public IReadOnlyList<string> Lines => _lines;

    public long Count { get; private set; }

    public void Add(string source, string message)
    {
        var seconds = (time.GetUtcNow() - start).TotalSeconds;
        var line = string.Create(CultureInfo.InvariantCulture, $"{seconds,10:0.000}  {source,-10}  {message}");
        _hash.AppendData(Encoding.UTF8.GetBytes(line + "\n"));
        Count++;
        if (_lines.Count < MaxRetainedLines) _lines.Add(line);
    }

    public string GetDigest() => Convert.ToHexStringLower(_hash.GetCurrentHash());

    public void Dispose() => _hash.Dispose();
}
