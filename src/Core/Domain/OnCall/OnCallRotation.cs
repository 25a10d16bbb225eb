using Cavra.Actors.Runbooks.Model;

namespace Cavra.Actors.Domain.OnCall;

/// <summary>People who take turns by the clocks of their zone: a handover at nine stays at nine when the clocks change.</summary>
/// <param name="People">In their order.</param>
/// <param name="Start">When the first one begins, by those clocks.</param>
/// <param name="Days">How long each turn is.</param>
/// <param name="Zone">Their time zone.</param>
public sealed record OnCallRotation(ImmutableArray<string> People, DateTime Start, int Days, TimeZoneInfo Zone)
{
    /// <summary>The turn at an instant; null before the first.</summary>
    public OnCallShift? At(DateTimeOffset now)
    {
        var turn = (int)Math.Floor((TimeZoneInfo.ConvertTime(now, Zone).DateTime - Start).TotalDays / Days);
        // An hour that the clocks show twice, or leap over, can lie at the handover.
        while (turn >= 0 && Handover(turn) > now) turn--;
        while (turn >= -1 && Handover(turn + 1) <= now) turn++;
        return turn < 0 ? null : new(People[turn % People.Length], Handover(turn), Handover(turn + 1));
    }

    private DateTimeOffset Handover(int turn) => ZoneTime.InstantOf(Start.AddDays((double)turn * Days), Zone, DateTimeOffset.MinValue);
}
