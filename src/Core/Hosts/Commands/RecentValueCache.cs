namespace Cavra.Actors.Hosts.Commands;

/// <summary>Keeps recently added values in two generations. When the newer one is full, the older one is dropped.</summary>
/// <param name="maxWeight">The total weight of one generation. A heavier value is not kept.</param>
internal sealed class RecentValueCache<TKey, TValue>(int maxWeight)
    where TKey : notnull
    where TValue : class
{
    private readonly Lock _lock = new();
    private Dictionary<TKey, TValue> _newer = [];
    private Dictionary<TKey, TValue> _older = [];
    private int _weight;

    public TValue? Find(TKey key)
    {
        lock (_lock)
            return _newer.GetValueOrDefault(key) ?? _older.GetValueOrDefault(key);
    }

    public void Add(TKey key, TValue value, int weight)
    {
        if (weight > maxWeight)
            return;
        lock (_lock)
        {
            if (_weight + weight > maxWeight)
            {
                _older = _newer;
                _newer = [];
                _weight = 0;
            }

            _newer[key] = value;
            _weight += weight;
        }
    }
}
