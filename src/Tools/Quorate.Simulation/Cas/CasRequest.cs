using Quorate.Protocols.CasPaxos;

namespace Quorate.Simulation.Cas;

/// <summary>A client's change, and the callback for its outcome. Only <see cref="AnswerKind.Value"/> carries a result.</summary>
internal sealed record CasRequest(RegisterChange Change, Action<AnswerKind, RegisterResult?> Answered);
