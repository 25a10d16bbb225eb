using System.Collections.Concurrent;

namespace Cavra.Actors.Simulation.Silos;

/// <summary>A stand-in for Orleans grain storage. Keep one instance across the restarts of a virtual silo.</summary>
public sealed class MemoryGrainStorage
{
    private readonly ConcurrentDictionary<(GrainId Grain, string Name), string> _rows = new();

    /// <summary>Deletes all state.</summary>
    public void Clear() => _rows.Clear();

    /// <summary>Loads the <see cref="IPersistentState{TState}"/> for a constructor parameter.</summary>
    internal object LoadState(Type stateType, GrainId grain, string name) =>
        Activator.CreateInstance(typeof(PersistentState<>).MakeGenericType(stateType), _rows, (grain, name))!;

    private sealed class PersistentState<T>(ConcurrentDictionary<(GrainId, string), string> rows, (GrainId, string) key) : IPersistentState<T>
        where T : new()
    {
        public T State { get; set; } = ReadStoredState(rows, key);

        public string? Etag => null;

        public bool RecordExists => rows.ContainsKey(key);

        public Task ReadStateAsync()
        {
            State = ReadStoredState(rows, key);
            return Task.CompletedTask;
        }

        public Task WriteStateAsync()
        {
            rows[key] = JsonSerializer.Serialize(State);
            return Task.CompletedTask;
        }

        public Task ClearStateAsync()
        {
            rows.TryRemove(key, out _);
            return ReadStateAsync();
        }

        private static T ReadStoredState(ConcurrentDictionary<(GrainId, string), string> rows, (GrainId, string) key) =>
            rows.TryGetValue(key, out var json) ? JsonSerializer.Deserialize<T>(json)! : new();
    }
}
