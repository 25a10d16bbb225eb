using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Simulation;

/// <summary>Simulates answers to manual steps. Most arrive promptly, but some are late, duplicated, invalid or missing.</summary>
internal sealed partial class SimulatedTicket
{
    private static readonly Actor Bot = Person("bot", "operator") with { Source = SessionSource.Account };

    private async Task Answer(Session state, OpenQuestion open)
    {
        var (id, step) = (state.Id, open.Step.Number);
        if (!Mischief)
        {
            if (!run.Calm && run.Strikes(0.2, "CouldNot")) await Say(id, new() { Actor = Olga, StepNumber = step, CouldNot = Words() });
            else await Say(id, Done(Olga, step));
            return;
        }

        switch (_dice.Between(0, 6))
        {
            case 0:
                run.Reach(Situation.AnsweredTwice);
                await Task.WhenAll(Say(id, Done(Olga, step)), Say(id, Done(Ben, step)));
                return;
            case 1:
                await Task.WhenAll(Say(id, Done(Olga, step)), Say(id, new() { Actor = Ben, StepNumber = step, CouldNot = Words() }));
                return;
            case 2:
                await Say(id, Done(Olga, step) with { Answer = "maybe" });
                return;
            case 3:
                await Say(id, Done(Olga, _dice.Between(0, state.Steps.Length + 1)));
                return;
            case 4:
                await Say(id, Done(Bot, step));
                return;
            case 5:
                run.Note(_name, "nobody answers");
                await run.Pause(run.Lasts(run.Plan.People, 60, 2400));
                return;
            default:
                await AtTheLastMoment(id, step, state.PausedAt + TimeSpan.FromSeconds(open.Question.TimeoutSeconds ?? 60));
                return;
        }
    }

    /// <summary>Sends answers around the moment when the question times out.</summary>
    private async Task AtTheLastMoment(SessionId id, int step, DateTimeOffset? until)
    {
        var left = (until ?? default) - run.Time.GetUtcNow();
        await run.Pause(left > TimeSpan.FromSeconds(1) ? left - TimeSpan.FromSeconds(1) : TimeSpan.Zero);
        for (var tries = 0; tries < 3; tries++)
        {
            await run.Pause(_dice.Seconds(0.2, 1.2));
            if ((await Say(id, Done(Ben, step)))?.Refusal?.Code == "no_question") run.Reach(Situation.AnsweredLate);
        }
    }

    private async Task<SessionReply?> Say(SessionId id, AnswerStep answer)
    {
        var reply = await Ask(id, answer);
        if (reply?.Refusal?.Code == "answer_invalid") run.Reach(Situation.AnsweredWrongly);
        return reply;
    }

    private AnswerStep Done(Actor who, int step) => new() { Actor = who, StepNumber = step, Notes = Words() };
}
