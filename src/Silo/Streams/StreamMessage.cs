using Cavra.Actors.Streams;
using Orleans.Providers.Streams.Common;
using Orleans.Streams;

namespace Cavra.Actors.Silo.Streams;

/// <summary>One published event with its position in the silo's queue.</summary>
[GenerateSerializer, Alias("cavra.stream-message"), Immutable]
internal sealed record StreamMessage([property: Id(0)] StreamId StreamId, [property: Id(1)] long Sequence, [property: Id(2)] object Payload)
    : IBatchContainer
{
    private const int OverheadBytes = 256;

    public StreamSequenceToken SequenceToken => new EventSequenceTokenV2(Sequence);

    /// <summary>Estimates the memory that the message occupies.</summary>
    public long EstimateBytes() => OverheadBytes + Payload switch
    {
        RunUpdate update => update.News.Events.Sum(static e => OverheadBytes + ((long)e.Payload.Length * sizeof(char))),
        ChangeBatch batch => batch.Changes.Length * OverheadBytes,
        _ => 0,
    };

    public IEnumerable<Tuple<T, StreamSequenceToken>> GetEvents<T>() => Payload is T payload ? [Tuple.Create(payload, SequenceToken)] : [];

    public bool ImportRequestContext() => false;
}
